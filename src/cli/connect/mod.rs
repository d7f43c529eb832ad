//! `covenant connect`: runs `psql` or another program, logged in to a Tenant's database.
//!
//! `tenant` reads the Tenant's Secret, and `login` validates its keys. `address` finds the way to the server, and `trust`
//! the CA file. `environment` turns all that into libpq's variables. `other_database` finds the arguments
//! that lead elsewhere. Then this process becomes the program, so signals and the exit code are the program's.

mod address;
mod connection_string;
mod environment;
mod login;
mod other_database;
mod tenant;
mod trust;

use std::env;
use std::ffi::{OsStr, OsString};
use std::io::{self, IsTerminal as _};
use std::net::SocketAddr;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};

use clap::error::{ContextKind, ContextValue, ErrorKind};

use self::address::Address;
use self::login::Login;
use self::other_database::Target;
use self::trust::Trust;
use super::exit::{Code, Failure, hide, tell};
use super::flags::{ClusterFlags, namespace};
use super::kinds::{kind, parse_object};
use super::server::Server;
use crate::api::Kind;
use crate::format::is_dns_subdomain;

/// The exit code of a shell for a program that it does not find.
const PROGRAM_NOT_FOUND: u8 = 127;

/// Flags of `covenant connect`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Flags {
    /// The Tenant whose Secret has the login.
    #[arg(value_name = "pgt/NAME")]
    target: String,

    /// The rest of `KIND NAME`. As part of `target`, it would make the help suggest that several objects are allowed.
    #[arg(hide = true)]
    rest: Vec<String>,

    /// The program to run and its arguments, after --. By default psql.
    #[arg(value_name = "PROGRAM", last = true)]
    program: Vec<OsString>,

    /// Namespace of the Tenant. Defaults to the namespace of the kubeconfig context.
    #[arg(short, long, value_name = "NAME", value_parser = namespace)]
    namespace: Option<String>,

    /// Reach the server at this address, such as the local end of kubectl port-forward. TLS still verifies the server's
    /// real name. The program must use libpq, as psql and pg_dump do.
    #[arg(long, value_name = "HOST:PORT", value_parser = Address::parse)]
    address: Option<Address>,

    #[command(flatten)]
    cluster: ClusterFlags,
}

/// Adds a tip to the error for an unknown flag, which is probably one of `psql`, unless Clap knows a similar one.
pub(super) fn suggest_separator(mut error: clap::Error) -> clap::Error {
    if error.kind() == ErrorKind::UnknownArgument && error.get(ContextKind::SuggestedArg).is_none() {
        let tip = "a program and its flags go after --, as in: covenant connect pgt/NAME -- psql -l";
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

/// Runs `covenant connect`. Returns only if the program could not be started.
pub(super) fn run(flags: &Flags) -> Result<ExitCode, Failure> {
    let mut command = prepare(flags)?;

    let error = command.exec();
    let program = hide(&command.get_program().to_string_lossy());
    if error.kind() == io::ErrorKind::NotFound {
        tell(not_found(&program));
        return Ok(PROGRAM_NOT_FOUND.into());
    }
    tell(format!("cannot run \"{program}\": {error}; name a program that you may execute"));
    Ok(Code::Unusable.into())
}

/// Builds the program's command. Its environment has the password, so never print it with `Debug`.
fn prepare(flags: &Flags) -> Result<Command, Failure> {
    let name = tenant_name(flags)?;
    let server = connect_to_cluster(&flags.cluster)?;
    let namespace = flags.namespace.as_deref().unwrap_or_else(|| server.namespace());
    let login = tenant::read_login(&server, namespace, &name)?;

    let tunnel = flags.address.as_ref().map(Address::resolve).transpose()?;
    refuse_other_database(flags, &login, tunnel)?;

    // A tunnel is not probed, because `kubectl port-forward` can end when a connection closes.
    if tunnel.is_none() {
        login.address.probe()?;
    }
    let trust = Trust::of(&login)?;

    let mut words = flags.program.iter();
    let mut command = Command::new(words.next().map_or(OsStr::new("psql"), OsString::as_os_str));
    command.args(words);
    environment::set(&mut command, &login, tunnel, &trust);

    if io::stderr().is_terminal() {
        let Login { database, address, username, .. } = &login;
        let route = tunnel.map_or_default(|tunnel| format!(" through {tunnel}"));
        tell(format!("connecting to the database {database} on {address}{route} as {username}"));
    }
    Ok(command)
}

/// Like [`Server::connect`], but the error does not repeat a flag that may hold a password.
fn connect_to_cluster(flags: &ClusterFlags) -> Result<Server, Failure> {
    let kubeconfig = flags.kubeconfig.as_ref().map(|path| path.to_string_lossy());
    let values = [("--context", flags.context.as_deref()), ("--kubeconfig", kubeconfig.as_deref())];
    let hidden = values.into_iter().find_map(|(flag, value)| {
        let shown = hide(value?);
        (Some(shown.as_str()) != value).then(|| format!("cannot use the cluster of {flag} {shown:?}"))
    });
    Server::connect(flags)
        .map_err(|failure| hidden.map_or(failure, |what| Failure::new(what, "correct that flag")))
}

/// Fails if an argument would lead the program, and the Tenant's password, to another database.
fn refuse_other_database(flags: &Flags, login: &Login, tunnel: Option<SocketAddr>) -> Result<(), Failure> {
    let mut addresses = vec![login.address.clone(), environment::address(login, tunnel)];
    addresses.extend(flags.address.clone());
    addresses.extend(tunnel.map(|tunnel| Address { host: tunnel.ip().to_string(), port: tunnel.port() }));
    let target = Target { database: &login.database, addresses };

    let own_url = env::var_os("DATABASE_URL").map(|url| url.to_string_lossy().into_owned());
    let Some(argument) = target.find_other(&flags.program, own_url.as_deref()) else { return Ok(()) };
    Err(Failure::new(
        format!(
            "{argument} names another database than {} on {}, so the program was not started",
            login.database, login.address
        ),
        "if you mean a second database, such as a shadow database or a pooler, pass it in a variable, as in OTHER=URL \
         covenant connect pgt/NAME -- sh -c 'PROGRAM \"$OTHER\"'. Otherwise use single quotes, so that your shell does not \
         insert your own variables: covenant connect pgt/NAME -- sh -c 'psql \"$DATABASE_URL\"'",
    ))
}

fn tenant_name(flags: &Flags) -> Result<String, Failure> {
    let words = [std::slice::from_ref(&flags.target), &flags.rest].concat();
    if let Some((_, name)) = parse_object(&words, &[Kind::PostgreSQLTenant])
        && is_dns_subdomain(name)
    {
        return Ok(name.to_owned());
    }

    let object_words = if kind(&flags.target).is_ok() { 2 } else { 1 };
    let remedy = if words.len() > object_words {
        "name one Tenant, and put any program after --, as in: covenant connect pgt/NAME -- psql"
    } else {
        "name one Tenant, and give any namespace separately, as in: covenant connect pgt/NAME --namespace NAMESPACE"
    };
    Err(Failure::new(format!("this command cannot take {:?}", hide(&words.join(" "))), remedy))
}

fn not_found(program: &str) -> String {
    // The value is left out, because it may be a password.
    if let Some((variable, _)) = program.split_once('=')
        && variable.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    {
        return format!(
            "the program \"{variable}=…\" was not found; to set a variable, put env before it, as in: \
             covenant connect pgt/NAME -- env {variable}=VALUE PROGRAM"
        );
    }

    let remedy = if program == "psql" {
        "install PostgreSQL's client programs, or name another program after --"
    } else if program.starts_with('-') {
        "after --, name the program before its flags, as in: covenant connect pgt/NAME -- psql -l"
    } else {
        "install it, or correct its name. The first word after -- is the program, and no shell reads it"
    };
    format!("the program \"{program}\" was not found; {remedy}")
}
