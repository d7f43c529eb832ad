//! Generates `docs/reference/flags.md` from the clap definitions of the CLI, the webhook and the controller.

use clap::{Arg, Command, CommandFactory as _};
use covenant::{cli, controller, webhook};

use super::{Page, code};

#[test]
fn flags() {
    let mut page = Page::new(
        "Commands and flags",
        "`--help` shows the same texts. The webhook and the controller also read each flag from a variable:\n\
         `--watch-namespace` is `COVENANT_WATCH_NAMESPACE`.",
    );
    let tool = cli::args::Arguments::command();
    let mut commands: Vec<_> = tool.get_subcommands().filter(|command| !command.is_hide_set()).collect();
    commands.sort_by_key(|command| (command.get_display_order(), command.get_name()));
    for command in commands {
        describe(&mut page, &format!("covenant {}", command.get_name()), command);
    }
    describe(&mut page, "covenant-webhook", &webhook::Arguments::command());
    describe(&mut page, "covenant-controller", &controller::Flags::command());
    page.assert_current("flags.md");
}

fn describe(page: &mut Page, name: &str, command: &Command) {
    page.block(&format!("## {name}\n\n{}.", command.get_about().unwrap().to_string().trim_end_matches('.')));
    let rows: Vec<_> = command.get_arguments().filter(|argument| !argument.is_hide_set()).map(row).collect();
    if !rows.is_empty() {
        page.table(["Flag", "Default", "Meaning"], rows);
    }
}

fn row(argument: &Arg) -> [String; 3] {
    let takes_value = argument.get_action().takes_values();
    let value = argument.get_value_names().and_then(<[_]>::first).filter(|_| takes_value);
    let names = [
        argument.get_short().map(|short| format!("-{short}")),
        argument.get_long().map(|long| format!("--{long}")),
    ];
    let names = names.into_iter().flatten().collect::<Vec<_>>().join(", ");
    let usage = format!("{names} {}", value.map_or("", |value| value.as_str()));
    let defaults = argument.get_default_values().iter().map(|value| code(value.to_string_lossy()));
    let help =
        argument.get_long_help().or(argument.get_help()).unwrap_or_else(|| panic!("{usage} has no help"));
    let choices =
        argument.get_possible_values().into_iter().filter(|choice| takes_value && !choice.is_hide_set());
    let choices = choices.map(|choice| code(choice.get_name())).collect::<Vec<_>>().join(", ");
    let choices = if choices.is_empty() { choices } else { format!(" One of {choices}.") };
    let meaning = format!("{}.{choices}", help.to_string().trim_end_matches('.'));
    [code(usage.trim()), defaults.collect::<Vec<_>>().join(", "), meaning]
}
