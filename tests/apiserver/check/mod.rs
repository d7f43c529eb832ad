//! Tests of `covenant check --server` and `covenant status`, run with the permissions of their caller.

mod affected;
mod caller;
mod commit;
mod deployed;
mod imports;
mod refused_reads;
