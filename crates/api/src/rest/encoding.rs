//! Unpacks the body of a request as its `Content-Encoding` says. A packed body must never pass as it is.

use std::io::Read;

use axum::body::Bytes;
use axum::http::HeaderMap;
use axum::http::header::CONTENT_ENCODING;
use flate2::read::{MultiGzDecoder, ZlibDecoder};

use crate::error::{Answered, ApiError, TOO_LARGE, UNSUPPORTED_MEDIA_TYPE};

/// How a body is packed.
#[derive(Clone, Copy)]
pub(super) enum Packing {
    Gzip,
    Deflate,
}

impl Packing {
    /// None for a plain body.
    pub(super) fn of(headers: &HeaderMap) -> Answered<Option<Self>> {
        let lines = headers.get_all(CONTENT_ENCODING).into_iter();
        let said = Vec::from_iter(lines.map(|it| String::from_utf8_lossy(it.as_bytes())))
            .join(",")
            .to_lowercase();
        let words = said.split(',').map(str::trim).filter(|it| !["", "identity"].contains(it));
        match Vec::from_iter(words)[..] {
            [] => Ok(None),
            ["gzip" | "x-gzip"] => Ok(Some(Self::Gzip)),
            ["deflate"] => Ok(Some(Self::Deflate)),
            _ => {
                let message = format!(
                    "Content-Encoding is `{said}`; send the body plain, or packed once with gzip or deflate"
                );
                Err(ApiError::new(UNSUPPORTED_MEDIA_TYPE, message))
            }
        }
    }

    /// Stops as soon as there are more than `bytes_max`.
    pub(super) fn unpack(self, packed: &[u8], bytes_max: usize) -> Answered<Bytes> {
        let reader: Box<dyn Read + '_> = match self {
            Self::Gzip => Box::new(MultiGzDecoder::new(packed)),
            Self::Deflate => Box::new(ZlibDecoder::new(packed)),
        };
        let mut plain = Vec::new();
        reader.take(bytes_max as u64 + 1).read_to_end(&mut plain).map_err(|error| {
            ApiError::invalid(format!("the body is not packed as Content-Encoding says: {error}"))
        })?;
        if plain.len() > bytes_max {
            let message = format!("the unpacked body is larger than {bytes_max} bytes");
            return Err(ApiError::new(TOO_LARGE, message));
        }
        Ok(plain.into())
    }
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::{GzEncoder, ZlibEncoder};

    use super::*;

    #[test]
    fn a_body_is_unpacked_whole_or_refused() {
        let (plain, mut gzip, mut deflate) = ([b'a'; 100], Vec::new(), Vec::new());
        GzEncoder::new(&plain[..], Compression::fast()).read_to_end(&mut gzip).unwrap();
        ZlibEncoder::new(&plain[..], Compression::fast()).read_to_end(&mut deflate).unwrap();
        let read = |encoding: &str, body: &[u8], bytes_max| {
            let headers = HeaderMap::from_iter([(CONTENT_ENCODING, encoding.parse().unwrap())]);
            let read = Packing::of(&headers).and_then(|it| it.unwrap().unpack(body, bytes_max));
            read.map_or_else(|it| it.refusal().code.clone(), |it| it.len().to_string())
        };
        assert_eq!(
            [read("GZIP", &gzip, 100), read("identity, deflate", &deflate, 100)],
            ["100"; 2]
        );
        assert_eq!(read("gzip", &gzip, 99), TOO_LARGE);
        assert_eq!(read("br", &gzip, 100), UNSUPPORTED_MEDIA_TYPE);
        for (encoding, body) in
            [("gzip", &plain[..]), ("gzip", &gzip[..15]), ("deflate", &deflate[..5])]
        {
            assert_eq!(read(encoding, body, 100), "INVALID_ARGUMENT", "{encoding}");
        }
    }
}
