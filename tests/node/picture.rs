//! Draws the picture of a rotation that the README shows: one row for each Pod, and one mark for each login.
//!
//! The picture has two panels, and each comes from the test of its kind of rotation. With `COVENANT_UPDATE=1`, a test replaces its
//! own panel in the file and keeps the other one.

use std::fmt::Write as _;
use std::{env, fs};

const FILE: &str = "docs/rotation.svg";
const MAX_BYTES: usize = 50_000;

// The picture has no background, so each colour has enough contrast against both white and black.
const GREY: &str = "#737b86";
const ROLES: [(&str, &str); 2] = [("orders", "#2f81f7"), ("_orders", "#bf7d00")];
const RED: &str = "#e5323e";

const WIDTH: u32 = 840;
const LEGEND_HEIGHT: u32 = 30;
const PANEL_HEIGHT: u32 = 205;
/// The horizontal range of the time axis.
const LEFT: f64 = 90.0;
const RIGHT: f64 = 820.0;
/// The centre of the first row, the distance between rows, and the position of the time axis, within a panel.
const FIRST_ROW: usize = 58;
const ROW_HEIGHT: usize = 19;
const AXIS: usize = 168;

/// One login of a Pod.
pub struct Attempt {
    /// When the login attempt ended, in seconds since boot.
    pub uptime: f64,
    pub pod: String,
    pub role: String,
    pub error: Option<String>,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Panel {
    OneLogin,
    TwoLogins,
}

impl Panel {
    fn title(self) -> &'static str {
        match self {
            Self::OneLogin => "One login: the password is replaced at once",
            Self::TwoLogins => "Two logins (spec.rotation): the old one works until its Pods are gone",
        }
    }

    /// The start of the panel's line in the file.
    fn opening(self) -> String {
        let top = match self {
            Self::OneLogin => LEGEND_HEIGHT,
            Self::TwoLogins => LEGEND_HEIGHT + PANEL_HEIGHT,
        };
        format!(r#"<g transform="translate(0 {top})">"#)
    }
}

/// Draws `panel` from the `attempts` around a rotation that was `requested` at that uptime.
pub fn update(panel: Panel, attempts: &[Attempt], requested: f64) {
    let before = fs::read_to_string(FILE).unwrap_or_default();
    let height = LEGEND_HEIGHT + 2 * PANEL_HEIGHT;
    let mut lines = vec![
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="14" fill="{GREY}">"#
        ),
        "<title>The logins of a Deployment's Pods during a password rotation</title>".to_owned(),
        legend(),
    ];
    for drawn in [Panel::OneLogin, Panel::TwoLogins] {
        if drawn == panel {
            lines.push(draw(panel, attempts, requested));
        } else if let Some(kept) = before.lines().find(|line| line.starts_with(&drawn.opening())) {
            lines.push(kept.to_owned());
        }
    }
    let picture = lines.join("\n") + "\n</svg>\n";
    if env::var_os("COVENANT_UPDATE").is_some() {
        assert!(picture.len() <= MAX_BYTES, "{} bytes; run this on an idle machine", picture.len());
        fs::write(FILE, picture).unwrap();
    }
}

fn legend() -> String {
    let mut svg = String::new();
    let mut x = LEFT;
    for (role, colour) in ROLES {
        svg += &path(&tick(x, 14), colour);
        write!(svg, r#"<text x="{}" y="19">login as {role}</text>"#, x + 12.0).unwrap();
        x += 160.0;
    }
    svg += &path(&cross(x, 14), RED);
    write!(svg, r#"<text x="{}" y="19">failed login</text>"#, x + 12.0).unwrap();
    svg
}

fn draw(panel: Panel, attempts: &[Attempt], requested: f64) -> String {
    let seconds = || attempts.iter().map(|attempt| attempt.uptime - requested);
    let first = seconds().fold(0.0, f64::min);
    let last = seconds().fold(0.0, f64::max);
    let x = |second: f64| LEFT + (second - first) / (last - first) * (RIGHT - LEFT);
    let failures = attempts.iter().filter(|attempt| attempt.error.is_some()).count();

    let mut svg = panel.opening();
    write!(svg, r#"<text x="4" y="22" font-size="15" font-weight="bold">{}</text>"#, panel.title()).unwrap();
    write!(
        svg,
        r#"<text x="{RIGHT}" y="22" font-size="15" font-weight="bold" text-anchor="end">{failures} of {} logins failed</text>"#,
        attempts.len()
    )
    .unwrap();

    let mut axis = format!("M{LEFT} {AXIS}H{RIGHT}M{:.1} 33V{AXIS}", x(0.0));
    write!(svg, r#"<text x="{:.1}" y="43">rotation requested</text>"#, x(0.0) + 6.0).unwrap();
    let step = if last > 15.0 { 5 } else { 2 };
    for second in (0..).step_by(step).map(f64::from).take_while(|second| *second <= last) {
        write!(axis, "M{:.1} {AXIS}v5", x(second)).unwrap();
        write!(svg, r#"<text x="{:.1}" y="{}" text-anchor="middle">{second} s</text>"#, x(second), AXIS + 20)
            .unwrap();
    }
    write!(svg, r#"<path d="{axis}" fill="none" stroke="{GREY}"/>"#).unwrap();

    let mut old_pods = 0;
    for (row, logins) in by_pod(attempts).into_iter().enumerate() {
        let y = FIRST_ROW + row * ROW_HEIGHT;
        let label = if logins[0].uptime < requested {
            old_pods += 1;
            format!("old Pod {old_pods}")
        } else {
            format!("new Pod {}", row + 1 - old_pods)
        };
        write!(svg, r#"<text x="4" y="{}">{label}</text>"#, y + 5).unwrap();
        let mut ticks = String::new();
        let mut crosses = String::new();
        for login in &logins {
            let position = x(login.uptime - requested);
            match login.error {
                None => ticks += &tick(position, y),
                Some(_) => crosses += &cross(position, y),
            }
        }
        // A Pod takes its role from a variable, so it never changes.
        let (_, colour) = ROLES.iter().find(|(role, _)| *role == logins[0].role).unwrap();
        svg += &path(&ticks, colour);
        svg += &path(&crosses, RED);
    }
    svg + "</g>"
}

/// Groups the attempts by their Pod, in the order in which the Pods first appear.
fn by_pod(attempts: &[Attempt]) -> Vec<Vec<&Attempt>> {
    let mut pods: Vec<Vec<&Attempt>> = Vec::new();
    for attempt in attempts {
        match pods.iter_mut().find(|logins| logins[0].pod == attempt.pod) {
            Some(logins) => logins.push(attempt),
            None => pods.push(vec![attempt]),
        }
    }
    pods
}

fn tick(x: f64, y: usize) -> String {
    format!("M{x:.1} {}v12", y - 6)
}

fn cross(x: f64, y: usize) -> String {
    format!("M{:.1} {}l8 8m0-8l-8 8", x - 4.0, y - 4)
}

fn path(marks: &str, colour: &str) -> String {
    if marks.is_empty() {
        return String::new();
    }
    format!(r#"<path d="{marks}" fill="none" stroke="{colour}" stroke-width="2.5"/>"#)
}
