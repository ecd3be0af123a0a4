//! Combines the items of concurrent requests, so that they are processed in one call.

use std::{
    mem,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use tokio::sync::oneshot;

/// The items of one request, and where its results go.
type Request<I, O> = (Vec<I>, oneshot::Sender<Vec<O>>);

/// The requests of the group that is open. The HTTP server bounds their number.
pub(super) struct Gatherer<I, O>(Arc<Mutex<Vec<Request<I, O>>>>);

impl<I: Send + 'static, O: Send + 'static> Gatherer<I, O> {
    pub(super) fn new() -> Self {
        Gatherer(Arc::default())
    }

    /// Adds `items` to the open group and returns their results, or `None` if the node stops first.
    ///
    /// The first request opens a group. After its `linger`, its `process` receives all items of the group, and must
    /// return one result for each, in order. That happens in a task, because the first client may disconnect.
    pub(super) async fn gather<F: Future<Output = Vec<O>> + Send>(
        &self,
        items: Vec<I>,
        linger: Duration,
        process: impl FnOnce(Vec<I>) -> F + Send + 'static,
    ) -> Option<Vec<O>> {
        let (sender, results) = oneshot::channel();
        let is_first = {
            let mut open = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            open.push((items, sender));
            open.len() == 1
        };
        if is_first {
            let open = self.0.clone();
            tokio::spawn(async move {
                tokio::time::sleep(linger).await;
                let mut group =
                    mem::take(&mut *open.lock().unwrap_or_else(PoisonError::into_inner));
                let counts: Vec<usize> = group.iter().map(|(items, _)| items.len()).collect();
                let all = group.iter_mut().flat_map(|(items, _)| mem::take(items)).collect();
                let mut results = process(all).await.into_iter();
                for ((_, sender), count) in group.into_iter().zip(counts) {
                    // A client that disconnected needs no result.
                    let _ = sender.send(results.by_ref().take(count).collect());
                }
            });
        }
        results.await.ok()
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn requests_share_one_call_and_get_their_own_results_even_if_the_first_disconnects() {
        let gatherer = Gatherer::new();
        let with_group_size = |all: Vec<u8>| async move {
            all.iter().map(|item| (*item, all.len())).collect::<Vec<_>>()
        };
        let gather = |items| gatherer.gather(items, Duration::ZERO, with_group_size);
        assert_eq!(gather(vec![9]).now_or_never(), None);
        let (two, one) = tokio::join!(gather(vec![1, 2]), gather(vec![3]));
        assert_eq!((two, one), (Some(vec![(1, 4), (2, 4)]), Some(vec![(3, 4)])));
        assert_eq!(gather(vec![5]).await, Some(vec![(5, 1)]));
    }
}
