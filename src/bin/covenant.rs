//! The `covenant` command-line tool: passes its arguments to the library, and exits with the code that it returns.

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(feature = "demo")]
    if let Some(ended) = run_demo_process() {
        return ended;
    }
    covenant::cli::main(std::env::args_os())
}

/// Runs the webhook or the controller if the first argument is its name. `covenant demo` starts both this way, so that their
/// own binaries need not be installed.
#[cfg(feature = "demo")]
fn run_demo_process() -> Option<ExitCode> {
    use covenant::api::names;
    use covenant::process::{exit, flags};
    use covenant::{controller, webhook};

    let mut arguments = std::env::args_os().skip(1).peekable();
    let name = arguments.peek()?.to_str()?.to_owned();
    match name.as_str() {
        names::WEBHOOK => Some(exit::run(&name, || async {
            webhook::run(flags::parse::<webhook::Arguments>(arguments)?).await
        })),
        names::CONTROLLER => {
            Some(exit::run(&name, || async { controller::run(flags::parse(arguments)?).await }))
        }
        _ => None,
    }
}
