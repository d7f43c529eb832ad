//! The long lists of cases and the long waits of the contract controller.

mod corpus;
mod endurance;
