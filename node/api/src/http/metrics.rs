//! Prometheus metrics of the HTTP API.

use std::time::Duration;

use axum::http::StatusCode;
use precinto_ports::problems::Code;
use prometheus::{
    HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry,
};

/// The HTTP API's metrics could not be registered.
#[derive(Debug, thiserror::Error)]
#[error("failed to register the HTTP API metrics: {0}")]
pub struct MetricsError(#[from] prometheus::Error);

/// The HTTP API's metrics, such as request counts and latencies by route.
#[derive(Clone, Debug)]
pub struct HttpMetrics {
    requests: IntCounterVec,
    latency_seconds: HistogramVec,
    open_streams: IntGauge,
    shed_writes: IntCounter,
    problems: IntGaugeVec,
}

impl HttpMetrics {
    /// Registers the metrics whose names begin with `precinto_http_`, and `precinto_problems`.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn register(registry: &Registry) -> Result<HttpMetrics, MetricsError> {
        let requests = IntCounterVec::new(
            Opts::new("precinto_http_requests_total", "Requests by route and status."),
            &["method", "route", "status"],
        )?;
        let latency_seconds = HistogramVec::new(
            HistogramOpts::new(
                "precinto_http_request_seconds",
                "Time until the response began, by route.",
            )
            .buckets(vec![0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 30.0]),
            &["route"],
        )?;
        let open_streams =
            IntGauge::new("precinto_http_event_streams", "Event streams that are open.")?;
        let shed_writes = IntCounter::new(
            "precinto_http_writes_shed_total",
            "Write requests refused by load shedding.",
        )?;
        let problems = IntGaugeVec::new(
            Opts::new("precinto_problems", "Present problems by code."),
            &["code", "severity"],
        )?;
        registry.register(Box::new(problems.clone()))?;
        registry.register(Box::new(shed_writes.clone()))?;
        registry.register(Box::new(open_streams.clone()))?;
        registry.register(Box::new(requests.clone()))?;
        registry.register(Box::new(latency_seconds.clone()))?;
        Ok(HttpMetrics { requests, latency_seconds, open_streams, shed_writes, problems })
    }

    /// Sets the number of current problems of each kind.
    pub(crate) fn problems(&self, current_problems: &[Code]) {
        for code in Code::ALL {
            let count = current_problems.iter().filter(|it| *it == code).count();
            self.problems.with_label_values(&[code.kind().name, code.severity()]).set(count as i64);
        }
    }

    /// Counts a write request that load shedding refused.
    pub(crate) fn count_shed_request(&self) {
        self.shed_writes.inc();
    }

    /// Counts an event stream as open until the returned guard is dropped.
    pub(crate) fn track_open_stream(&self) -> OpenStream {
        self.open_streams.inc();
        OpenStream(self.open_streams.clone())
    }

    /// Records a request. `route` must be the route template, because actual paths would create a
    /// label value for every identifier.
    pub(crate) fn observe(
        &self,
        method: &str,
        route: &str,
        status: StatusCode,
        duration: Duration,
    ) {
        self.requests.with_label_values(&[method, route, status.as_str()]).inc();
        self.latency_seconds.with_label_values(&[route]).observe(duration.as_secs_f64());
    }
}

/// An event stream that is open.
pub(crate) struct OpenStream(IntGauge);

impl Drop for OpenStream {
    fn drop(&mut self) {
        self.0.dec();
    }
}
