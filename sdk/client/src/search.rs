//! Methods for searching, for reading operators' names, and for checking eligibility.

use serde::{Serialize, de::DeserializeOwned};

use crate::{
    client::Client,
    error::ClientError,
    types::{
        Asked, DetailedFound, DetailedList, DetailedNumber, DetailedPending, DetailedSearch,
        EligibilityAnswer, ExchangeStatus, ListFilter, LoadProgress, SearchAnswer,
    },
};

/// An operator's name comes from a private record, so the node reports each read of a name to the
/// record's owner. With an older node, the `*_with_names` methods return no names.
impl Client {
    /// Searches operators, records, transactions, blocks and documents. Returns up to `limit`
    /// matches (at most 50) of each kind.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn search(&self, text: &str, limit: u32) -> Result<SearchAnswer, ClientError> {
        self.get(&["v1", "search"], &[("q", text), ("limit", &limit.to_string())]).await
    }

    /// Like [`Client::search`], but also returns similar names, and the error in a mistyped
    /// identifier.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn search_in_detail(
        &self,
        text: &str,
        limit: u32,
    ) -> Result<DetailedSearch, ClientError> {
        self.get(&["v1", "search"], &[("q", text), ("limit", &limit.to_string())]).await
    }

    /// Returns the progress of the indexes that the node is loading. A node of an earlier release
    /// reports none.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn loading(&self) -> Result<Vec<LoadProgress>, ClientError> {
        #[derive(serde::Deserialize)]
        struct Status {
            #[serde(default)]
            loading: Vec<LoadProgress>,
        }
        Ok(self.get::<Status>(&["v1", "status"], &()).await?.loading)
    }

    /// Like [`Client::exchange`], but also returns the outstanding erasures.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn exchange_status(&self) -> Result<ExchangeStatus, ClientError> {
        self.get(&["v1", "exchange"], &()).await
    }

    /// Checks an authorization's eligibility under every arrangement between the node's member and
    /// `member`.
    ///
    /// # Errors
    /// `unknown-authorization` if `member` did not grant `number`.
    pub async fn aeo_eligibility(
        &self,
        member: &str,
        number: &str,
        options: &Asked,
    ) -> Result<EligibilityAnswer, ClientError> {
        let Asked { effective, known, consistency } = options;
        let query = (("date", effective), ("known", known), ("consistency", consistency));
        self.get(&["v1", "aeo", "numbers", member, number, "eligibility"], &query).await
    }

    /// Like [`Client::aeo_find`], but also returns the operators' names.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_find_with_names(
        &self,
        scheme: &str,
        identifier: &str,
        options: &Asked,
    ) -> Result<DetailedFound, ClientError> {
        self.get_with_names(&["v1", "aeo", "operators", scheme, identifier], options).await
    }

    /// Like [`Client::aeo_number`], but also returns the operator's name.
    ///
    /// # Errors
    /// `unknown-authorization` if `member` did not grant `number`.
    pub async fn aeo_number_with_names(
        &self,
        member: &str,
        number: &str,
        options: &Asked,
    ) -> Result<DetailedNumber, ClientError> {
        self.get_with_names(&["v1", "aeo", "numbers", member, number], options).await
    }

    /// Like [`Client::aeo_list`], but also returns the operators' names.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_list_with_names(
        &self,
        filter: &ListFilter,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<DetailedList, ClientError> {
        self.get_with_names(&["v1", "aeo", "authorizations"], &Page { filter, cursor, limit }).await
    }

    /// Like [`Client::aeo_pending`], but also returns the operators' names.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_pending_with_names(
        &self,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<DetailedPending, ClientError> {
        self.get_with_names(&["v1", "aeo", "pending"], &Page { filter: (), cursor, limit }).await
    }

    /// Requests `path` with the operators' names. If an older node refuses the parameter `names`,
    /// repeats the request without it.
    async fn get_with_names<T: DeserializeOwned>(
        &self,
        path: &[&str],
        query: &impl Serialize,
    ) -> Result<T, ClientError> {
        #[derive(Serialize)]
        struct WithNames<Q> {
            #[serde(flatten)]
            query: Q,
            names: bool,
        }
        match self.get(path, &WithNames { query, names: true }).await {
            Err(ClientError::Problem(problem))
                if problem.detail.contains("unknown field `names`") =>
            {
                self.get(path, query).await
            }
            result => result,
        }
    }
}

#[derive(Serialize)]
struct Page<'a, F> {
    #[serde(flatten)]
    filter: F,
    cursor: Option<&'a str>,
    limit: Option<u32>,
}
