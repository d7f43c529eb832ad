//! Tests of the sync guard that have many cases, or first build the External Secrets Operator.

mod agreement;
mod operator;
