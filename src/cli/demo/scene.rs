//! Defines a *scene*, one step of the demo: a shell command and its expected output.

use crate::controlplane::Output;

/// One shell command of the demo, with whether it must succeed and the strings that its output must contain.
pub(super) struct Scene {
    pub(super) heading: &'static str,
    pub(super) line: &'static str,
    succeeds: bool,
    contains: &'static [&'static str],
}

pub(super) const fn shows(line: &'static str, contains: &'static [&'static str]) -> Scene {
    Scene { heading: "", line, succeeds: true, contains }
}

pub(super) const fn refuses(line: &'static str, contains: &'static [&'static str]) -> Scene {
    Scene { succeeds: false, ..shows(line, contains) }
}

impl Scene {
    pub(super) const fn under(self, heading: &'static str) -> Self {
        Self { heading, ..self }
    }

    /// Describes each way in which `output` differs from the expected result.
    pub(super) fn differences(&self, output: &Output) -> Vec<String> {
        let text = format!("{}{}", output.stdout, output.stderr);
        let missing = self.contains.iter().filter(|part| !text.contains(**part));
        let mut differences: Vec<_> = missing.map(|part| format!("the output lacks {part:?}")).collect();
        if output.is_success() != self.succeeds {
            let expected = if self.succeeds { "succeed" } else { "fail" };
            differences.push(format!("this should {expected}"));
        }
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unexpected_output_is_reported() {
        let scene = shows("get x", &["one", "two"]);
        let output =
            |code, stdout: &str| Output { code: Some(code), stdout: stdout.into(), stderr: String::new() };
        assert_eq!(scene.differences(&output(0, "one two")), [] as [&str; 0]);
        assert_eq!(scene.differences(&output(1, "one")), ["the output lacks \"two\"", "this should succeed"]);
        assert_eq!(refuses("get x", &[]).differences(&output(0, "")), ["this should fail"]);
    }
}
