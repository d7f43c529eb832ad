//! One request, one answer: reads a review within limits, has it judged, and tells the verdict.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use http::{HeaderValue, StatusCode, header};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::body::{Body as _, Bytes};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::admit::{self, Decision};
use super::answer::answer;
use super::config::{Limits, Timeouts};
use super::inject::inject;
use super::metrics::{Counted, Metrics};
use super::review::{Operation, Review, Unreadable};
use super::spans::{Spans, TraceContext};
use crate::cluster::view::View;
use crate::process::health::{Check, Checks};
use crate::rules::Installation;

/// Bodies over this size, in bytes, are judged alone, for a review can take thirty times its size in memory, and on a thread
/// for blocking work. To hand a small one to another thread costs a quarter of the time that it takes in all.
const LARGE: usize = 64 * 1024;

/// How long a review that misses another object is judged again, and how often.
const SEEN: Duration = Duration::from_secs(1);
const LOOK: Duration = Duration::from_millis(50);

/// Rules are bounded, so a review that takes this long beyond its deadline is a defect: the process is not ready, and after the
/// second time not alive.
const NOT_READY: Duration = Duration::from_secs(10);
const NOT_ALIVE: Duration = Duration::from_secs(20);
const HANGS: &str = "a review does not end; see the log";

/// How a review becomes a decision.
pub type Judge = fn(&Review, &Installation, &View) -> Decision;

/// Answers the requests of API servers.
pub struct Handler {
    judge: Judge,
    installation: Installation,
    view: Arc<View>,
    limits: Limits,
    timeouts: Timeouts,
    metrics: Metrics,
    spans: Option<Spans>,
    ready: Check,
    alive: Check,
    /// One permit for each review under way.
    places: Arc<Semaphore>,
    /// One permit for each byte of their bodies.
    memory: Arc<Semaphore>,
    /// One permit for each review that is judged; a large one takes all.
    turns: Arc<Semaphore>,
}

/// Why a request gets an HTTP error instead of a verdict. `failurePolicy` decides then, and after 429 the API server tries again.
#[derive(Clone, Copy, Debug, thiserror::Error)]
enum Failure {
    #[error("too many reviews at once; try again in a second")]
    Full(&'static str),
    #[error("the review did not arrive in time")]
    Incomplete,
    #[error("the review is larger than {0} bytes (--max-body-bytes)")]
    TooLarge(usize),
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    #[error("the time for this review is over")]
    Late,
    #[error("Covenant met an internal error; see the log of covenant-webhook")]
    Panicked,
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let status = match self {
            Self::Full(_) => {
                let headers = [(header::RETRY_AFTER, "1")];
                return (StatusCode::TOO_MANY_REQUESTS, headers, self.to_string()).into_response();
            }
            Self::Incomplete => StatusCode::REQUEST_TIMEOUT,
            Self::TooLarge(_) => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Unreadable(_) => StatusCode::BAD_REQUEST,
            Self::Late => StatusCode::GATEWAY_TIMEOUT,
            Self::Panicked => StatusCode::INTERNAL_SERVER_ERROR,
        };
        (status, self.to_string()).into_response()
    }
}

/// A body, and its share of the limits until it is dropped.
struct Received {
    body: Bytes,
    _share: [OwnedSemaphorePermit; 2],
}

impl Handler {
    /// Judges by the rules, with the settings of `installation` and the objects in `view`.
    pub fn new(
        installation: Installation,
        view: Arc<View>,
        limits: Limits,
        timeouts: Timeouts,
        metrics: Metrics,
    ) -> Self {
        let semaphore = |permits: usize| Arc::new(Semaphore::new(permits));
        Self {
            judge: admit::validate,
            installation,
            view,
            places: semaphore(limits.concurrent_reviews + limits.queued_reviews),
            memory: semaphore(limits.queued_bytes),
            turns: semaphore(limits.concurrent_reviews),
            limits,
            timeouts,
            metrics,
            spans: None,
            ready: Checks::new().register("judging", HANGS),
            alive: Checks::new().register("judging", HANGS),
        }
    }

    /// Judges CREATE and UPDATE in another way, for tests.
    #[must_use]
    pub fn with_judge(self, judge: Judge) -> Self {
        Self { judge, ..self }
    }

    /// Sends the spans of sampled reviews to a collector.
    #[must_use]
    pub fn with_spans(self, spans: Option<Spans>) -> Self {
        Self { spans, ..self }
    }

    /// Adds the check `judging` to both, which fails while a review does not end.
    #[must_use]
    pub fn with_health(self, liveness: &Checks, readiness: &Checks) -> Self {
        let (ready, alive) = (readiness.register("judging", HANGS), liveness.register("judging", HANGS));
        ready.pass();
        alive.pass();
        Self { ready, alive, ..self }
    }

    /// The routes: `/validate` for CREATE and UPDATE, `/protect` for DELETE, `/inject` for new Pods.
    pub fn router(self) -> Router {
        let validate = self.judge;
        let answered_by = |judge: Judge| {
            post(async move |State(handler): State<Arc<Self>>, request: Request| {
                let started = Instant::now();
                let response = handler.respond(judge, request, started).await;
                handler.metrics.review_seconds.observe(started.elapsed().as_secs_f64());
                response.inspect_err(|failure| handler.report_failure(*failure))
            })
        };
        Router::new()
            .route("/validate", answered_by(validate))
            .route("/protect", answered_by(admit::protect))
            .route("/inject", answered_by(inject))
            .with_state(Arc::new(self))
    }

    async fn respond(
        self: &Arc<Self>,
        judge: Judge,
        request: Request,
        started: Instant,
    ) -> Result<Response, Failure> {
        let trace = TraceContext::of(request.headers());
        let deadline = started + self.patience(request.uri().query());
        let received = Arc::new(self.receive(request.into_body()).await?);
        #[expect(clippy::cast_precision_loss, reason = "a body is far below 2^52 bytes")]
        self.metrics.body_bytes.observe(received.body.len() as f64);
        let until = (deadline - 2 * LOOK).min(started + SEEN);
        let (review, decision, answer) = loop {
            let (review, decision, answer) = self.decide(judge, received.clone(), deadline).await?;
            if !decision.misses_another_object() || Instant::now() >= until {
                break (review, decision, answer);
            }
            // The API server may have told the caller of that object before it tells us.
            sleep(LOOK).await;
        };
        self.report(&review, &decision, started, trace);
        let json = [(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))];
        Ok((json, Body::from(answer)).into_response())
    }

    /// How long a review may take. An API server rounds `?timeout=` up to a second and does not lower it when it tries again,
    /// so only half of it counts.
    fn patience(&self, query: Option<&str>) -> Duration {
        let mut parameters = query.unwrap_or_default().split('&');
        let asked =
            parameters.find_map(|pair| pair.strip_prefix("timeout=")?.strip_suffix('s')?.parse().ok());
        asked.map_or(self.timeouts.review, |seconds| {
            (Duration::from_secs(seconds) / 2).min(self.timeouts.review)
        })
    }

    /// Reads a body, if there is room for it.
    async fn receive(&self, mut body: Body) -> Result<Received, Failure> {
        let limit = self.limits.body_bytes;
        // An API server always says how long a body is.
        let size = body.size_hint().upper().map_or(limit, |size| usize::try_from(size).unwrap_or(usize::MAX));
        let share = self.share(size);
        let read = async {
            match share {
                Ok(share) => match Limited::new(body, limit).collect().await {
                    Ok(body) => Ok(Received { body: body.to_bytes(), _share: share }),
                    Err(error) if error.is::<LengthLimitError>() => Err(Failure::TooLarge(limit)),
                    Err(_) => Err(Failure::Incomplete),
                },
                Err(failure) => {
                    // A caller that is still sending would lose the answer with the connection.
                    while let Some(Ok(_)) = body.frame().await {}
                    Err(failure)
                }
            }
        };
        timeout(self.timeouts.body, read).await.unwrap_or(Err(Failure::Incomplete))
    }

    /// Takes a body's share of the limits.
    fn share(&self, size: usize) -> Result<[OwnedSemaphorePermit; 2], Failure> {
        let bytes = u32::try_from(size).ok().filter(|_| size <= self.limits.body_bytes);
        let bytes = bytes.ok_or(Failure::TooLarge(self.limits.body_bytes))?;
        let place = self.places.clone().try_acquire_owned().map_err(|_| Failure::Full("reviews"))?;
        let memory = self.memory.clone().try_acquire_many_owned(bytes).map_err(|_| Failure::Full("bytes"))?;
        Ok([place, memory])
    }

    /// Reads, judges and answers a review in its turn.
    async fn decide(
        self: &Arc<Self>,
        judge: Judge,
        received: Arc<Received>,
        deadline: Instant,
    ) -> Result<(Review, Decision, Vec<u8>), Failure> {
        let is_large = received.body.len() > LARGE;
        let turns = if is_large { self.limits.concurrent_reviews } else { 1 };
        let turns = self.turns.clone().acquire_many_owned(u32::try_from(turns).unwrap_or(u32::MAX));
        let queued = Counted::new(&self.metrics.queued);
        let Ok(Ok(turn)) = timeout_at(deadline, turns).await else { return Err(Failure::Full("reviews")) };
        drop(queued);
        let handler = self.clone();
        let work = move || {
            let (_turn, _judged) = (turn, Counted::new(&handler.metrics.in_flight));
            let mut review = Review::read(&received.body)?;
            let decision = judge(&review, &handler.installation, &handler.view);
            let answer = answer(&review, &decision);
            if review.name.is_empty() {
                // Most Pods have only a `generateName` at this point.
                review.name = review.shown_name().to_owned();
            }
            // The objects are what takes memory, so they go before the next review has its turn.
            Ok((Review { object: None, old_object: None, ..review }, decision, answer))
        };
        // A panic ends only the task.
        let mut work = if is_large { spawn_blocking(work) } else { tokio::spawn(async { work() }) };
        let Ok(judged) = timeout_at(deadline, &mut work).await else {
            tokio::spawn(see_out(work, self.ready.clone(), self.alive.clone()));
            return Err(Failure::Late);
        };
        judged.map_err(|_| Failure::Panicked)?
    }

    /// Puts a decision into the metrics, the log and the trace.
    fn report(&self, review: &Review, decision: &Decision, started: Instant, trace: Option<TraceContext>) {
        let foreign = if review.is_of_pod() { "Pod" } else { "other" };
        let kind = review.our_kind().map_or(foreign, |kind| kind.as_str());
        let operation = review.operation.as_str();
        let verdict = if decision.is_allowed() { "allowed" } else { "refused" };
        self.count(kind, operation, verdict, review.dry_run);
        // There are many reviews without a fault, and nothing to say about them.
        let is_sound = decision.is_allowed() && decision.findings.is_empty();
        if !is_sound || tracing::enabled!(tracing::Level::DEBUG) {
            tracing::info!(
                uid = review.uid,
                kind = review.kind.kind,
                namespace = review.namespace,
                name = review.name,
                operation,
                verdict,
                rules = decision.rule_ids,
                seconds = started.elapsed().as_secs_f64(),
                trace_id = trace.as_ref().map(|trace| trace.trace_id.as_str()),
                span_id = trace.as_ref().map(|trace| trace.span_id.as_str()),
                "review"
            );
        }
        if let Some((spans, parent)) = self.spans.as_ref().zip(trace) {
            spans.send(
                parent,
                started.elapsed(),
                [("kind", kind), ("operation", operation), ("verdict", verdict)],
            );
        }
    }

    fn report_failure(&self, failure: Failure) {
        if let Failure::Full(reason) = failure {
            self.metrics.shed.get_or_create(&[("reason", reason)]).inc();
            return;
        }
        if matches!(failure, Failure::Panicked) {
            self.metrics.panics.inc();
        }
        tracing::warn!(error = %failure, "cannot answer a review");
        self.count("other", Operation::Other.as_str(), "failed", false);
    }

    fn count(&self, kind: &'static str, operation: &'static str, verdict: &'static str, dry_run: bool) {
        let dry_run = if dry_run { "true" } else { "false" };
        let labels = [("kind", kind), ("operation", operation), ("verdict", verdict), ("dry_run", dry_run)];
        self.metrics.reviews.get_or_create(&labels).inc();
    }
}

/// Waits for a review that went on after its deadline.
async fn see_out<T>(mut work: JoinHandle<T>, ready: Check, alive: Check) {
    if timeout(NOT_READY, &mut work).await.is_ok() {
        return;
    }
    ready.fail(HANGS);
    if timeout(NOT_ALIVE, &mut work).await.is_ok() {
        ready.pass();
    } else {
        // Only a new process helps.
        alive.fail(HANGS);
    }
}
