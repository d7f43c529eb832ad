//! The files below one folder, indexed so that a glob need not be matched against all of them.

use std::collections::HashMap;

pub(crate) struct Listing {
    paths: Vec<String>,
    /// For each name of a folder or a file, the positions of the paths that have it.
    by_name: HashMap<String, Vec<usize>>,
}

impl Listing {
    pub(crate) fn new(paths: Vec<String>) -> Self {
        let mut by_name = HashMap::<_, Vec<_>>::new();
        for (position, path) in paths.iter().enumerate() {
            for name in path.split('/') {
                by_name.entry(name.to_owned()).or_default().push(position);
            }
        }
        Self { paths, by_name }
    }

    /// The paths that `glob` may match: those with the rarest of the names that it spells out. A path may occur twice.
    pub(crate) fn candidates(&self, glob: &str) -> Vec<&str> {
        let positions = literal_names(glob).map(|name| self.by_name.get(name).map_or(&[][..], Vec::as_slice));
        match positions.min_by_key(|positions| positions.len()) {
            Some(rarest) => rarest.iter().filter_map(|it| self.paths.get(*it)).map(String::as_str).collect(),
            None => self.paths.iter().map(String::as_str).collect(),
        }
    }
}

/// Whether one step of a glob matches only itself.
pub(crate) fn is_literal(step: &str) -> bool {
    !step.contains(['*', '?', '[', '{', '\\'])
}

/// The names that every match of `glob` has between two slashes, or at one end.
fn literal_names(glob: &str) -> impl Iterator<Item = &str> {
    // Brackets and braces may enclose slashes, and `a**/b` matches `ab`.
    let keeps_slash =
        |step: &&str| !step.contains(['[', '{', '\\']) && (*step == "**" || !step.ends_with("**"));
    glob.split('/').take_while(keeps_slash).filter(|step| !step.is_empty() && is_literal(step))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_name_of_the_glob_rules_out_a_path() {
        let all = ["apps/web/eu/config.json", "apps/mail/eu/config.json", "appsweb/config.json"];
        let listing = Listing::new(all.map(str::to_owned).into());

        assert_eq!(listing.candidates("**/web/*/config.json"), all[..1]);
        assert!(listing.candidates("**/absent/*").is_empty());
        for glob in ["apps**/web/*.json", "{apps/web/eu,appsweb}/*.json", "*/we?/*", "*.json"] {
            assert_eq!(listing.candidates(glob), all, "{glob}");
        }
    }
}
