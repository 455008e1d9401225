//! Lists as streams that continue from page to page. A page is read only when it is needed.

use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use proto::{ApiRequest, v1};

use crate::client::Client;
use crate::error::Error;

/// A read whose answer comes in pages.
pub trait ListRequest: ApiRequest {
    /// An entry of the main list of a page.
    type Item: Send + 'static;

    /// The request for the page behind this one. None behind the last.
    fn continued(self, page: &Self::Reply) -> Option<Self>;

    /// The main list of a page.
    fn items(page: Self::Reply) -> Vec<Self::Item>;
}

macro_rules! lists {
    ($($request:ident: $list:ident of $item:ty,)*) => {
        $(impl ListRequest for v1::$request {
            type Item = $item;

            fn continued(mut self, page: &Self::Reply) -> Option<Self> {
                self.page.get_or_insert_default().cursor = Some(page.next_cursor.clone()?);
                Some(self)
            }

            fn items(page: Self::Reply) -> Vec<$item> {
                page.$list
            }
        })*

        #[cfg(test)]
        const LISTS: &[&str] = &[$(stringify!($request)),*];
    };
}

lists! {
    GetOrderRequest: results of v1::OrderResult,
    ListCopiesRequest: copies of v1::CopyItem,
    ListDecisionsRequest: decisions of v1::Decision,
    ListDefinitionsRequest: definitions of v1::Definition,
    ListDirectoryRequest: departments of v1::Department,
    ListDispatchesRequest: dispatches of v1::Dispatch,
    ListDoneRequest: items of v1::DoneItem,
    ListInboxRequest: tasks of v1::Task,
    ListIncidentsRequest: incidents of v1::IncidentItem,
    ListInitiatedRequest: instances of v1::InstanceSummary,
    ListInstancesRequest: instances of v1::InstanceSummary,
    ListJobsRequest: jobs of v1::JobItem,
    ListStartableRequest: definitions of v1::Startable,
    ListTasksRequest: tasks of v1::Task,
    ListTokensRequest: tokens of v1::Token,
    ListUnacknowledgedRequest: instances of v1::InstanceSummary,
    ListUsersRequest: users of String,
}

impl Client {
    /// The items of all pages. The stream ends after an error. If a page has a second list, such
    /// as the people of the directory, use [`Client::pages`].
    pub fn list<R: ListRequest>(&self, request: R) -> BoxStream<'static, Result<R::Item, Error>> {
        let items = |page: R::Reply| stream::iter(R::items(page).into_iter().map(Ok::<_, Error>));
        self.pages(request).map_ok(items).try_flatten().boxed()
    }

    /// Page after page. One may be empty although more follow. The stream ends after an error.
    pub fn pages<R: ListRequest>(&self, request: R) -> BoxStream<'static, Result<R::Reply, Error>> {
        let read = |next: Option<(Self, R)>| async move {
            let Some((client, request)) = next else { return Ok(None) };
            let page = client.call(request.clone()).await?;
            let next = request.continued(&page).map(|request| (client, request));
            Ok::<_, Error>(Some((page, next)))
        };
        stream::try_unfold(Some((self.clone(), request)), read).boxed()
    }
}

#[cfg(test)]
mod tests {
    use proto::http;

    use super::LISTS;

    #[test]
    fn every_list_with_a_cursor_can_be_streamed() {
        for method in http::methods().filter(|it| it.name().starts_with("List")) {
            let has_cursor = method.output().get_field_by_name("next_cursor").is_some();
            assert_eq!(LISTS.contains(&method.input().name()), has_cursor, "{}", method.name());
        }
    }
}
