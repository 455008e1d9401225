package dev.quorate.mover;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns bytes into text. It never replaces a character that it can't read. */
final class Texts {
    private static final int DECLARATION_BYTES_MAX = 200;
    private static final Pattern ENCODING =
            Pattern.compile("\\A(\\s*<\\?xml[^>]*?encoding\\s*=\\s*[\"'])([A-Za-z][\\w.:-]*)");

    private Texts() {
    }

    /** A byte order mark wins over the usual encoding, and is taken off. */
    static String decode(byte[] bytes, Charset usual) throws CharacterCodingException {
        int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
        Charset charset = mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : usual;
        String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** Reads a deployed file in the encoding that it declares, and lets it declare UTF-8. */
    static String file(byte[] bytes) throws CharacterCodingException {
        String head = new String(bytes, 0, Math.min(bytes.length, DECLARATION_BYTES_MAX), StandardCharsets.ISO_8859_1);
        Matcher declared = ENCODING.matcher(head);
        boolean isKnown = declared.find() && Charset.isSupported(declared.group(2));
        String text = decode(bytes, isKnown ? Charset.forName(declared.group(2)) : StandardCharsets.UTF_8);
        Matcher named = ENCODING.matcher(text);
        return named.find() && !named.group(2).equalsIgnoreCase("UTF-8") ? named.replaceFirst("$1UTF-8") : text;
    }
}
