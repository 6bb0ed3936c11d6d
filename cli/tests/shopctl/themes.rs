//! Tests what `shopctl theme` writes into a directory, and what it sends from there.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use shopnode_api_types::theme::FileContent;

use crate::support::{Canned, FakeShop, Ran, User, finish, json as answer, problem};

const PUSHED: &str = r#"{"number":3,"live":false,"paths":[],"created_at":null}"#;
const LINK: &str = r#"{"url":"https://shop.example/?preview=x","expires_at":"2026-01-08T00:00:00Z"}"#;

fn files(files: &[(&str, &str)]) -> Value {
    files.iter().map(|(path, text)| (*path, json!(FileContent(text.as_bytes().to_vec())))).collect()
}

fn theme(own: &[(&str, &str)]) -> Canned {
    answer(
        200,
        &json!({"number": 0, "files": files(own), "examples": files(&[("shop.json", "[]")])}).to_string(),
    )
}

fn pull(directory: &Path, built_in: &[(&str, &str)], flags: &[&str]) -> Ran {
    let shop = FakeShop::start(vec![theme(built_in), theme(&[("parts/own.html", "own")])]);
    let url = shop.url();
    User::new().run(
        &[&["--server", &url, "theme", "pull", directory.to_str().unwrap(), "--theme", "2"], flags].concat(),
    )
}

#[test]
fn only_own_and_changed_files_are_pushed_and_a_pull_keeps_them() {
    let home = tempfile::tempdir().unwrap();
    let directory = home.path();
    let ran = pull(directory, &[("pages/a.html", "1"), ("pages/b.html", "1"), ("pages/gone.html", "1")], &[]);
    assert!(ran.code == 0 && directory.join("examples/shop.json").exists(), "{ran:?}");
    for path in ["pages/a.html", "pages/a.html~", "pages/.a.html.swp", "README.md"] {
        fs::write(directory.join(path), "mine").unwrap();
    }

    let shop = FakeShop::start(vec![answer(201, PUSHED), answer(200, LINK)]);
    let ran = User::new().run(&["--server", &shop.url(), "theme", "push", directory.to_str().unwrap()]);
    assert_eq!((ran.code, ran.stdout.trim()), (0, "https://shop.example/?preview=x"), "{ran:?}");
    let sent: Value = serde_json::from_str(&shop.received()[0].body).unwrap();
    assert_eq!(sent["files"], files(&[("pages/a.html", "mine"), ("parts/own.html", "own")]));
    assert_eq!(shop.received()[1].target, "/admin/v1/themes/3/preview");

    let upgraded = [("pages/a.html", "2"), ("pages/b.html", "2")];
    let texts = || {
        ["a", "b", "gone"]
            .map(|name| fs::read_to_string(directory.join(format!("pages/{name}.html"))).unwrap_or_default())
    };
    assert!(pull(directory, &upgraded, &[]).stderr.contains("kept your version of pages/a.html"));
    assert_eq!(texts(), ["mine", "2", ""]);
    pull(directory, &upgraded, &["--force"]);
    assert_eq!(texts(), ["2", "2", ""]);
}

#[test]
fn a_pull_never_writes_outside_its_directory() {
    let home = tempfile::tempdir().unwrap();
    let directory = home.path().join("theme");
    let outside = home.path().join("outside");
    fs::create_dir(&directory).unwrap();
    fs::create_dir(&outside).unwrap();
    std::os::unix::fs::symlink(&outside, directory.join("assets")).unwrap();
    for path in ["../outside/a", outside.join("a").to_str().unwrap(), "assets/a.css", ".git/config"] {
        let ran = pull(&directory, &[(path, "x")], &["--force"]);
        assert_ne!(ran.code, 0, "{path}");
    }
    assert_eq!([&outside, &directory].map(|place| fs::read_dir(place).unwrap().count()), [0, 1]);
}

#[test]
fn dev_goes_on_after_a_mistake() {
    let home = tempfile::tempdir().unwrap();
    let directory = home.path();
    pull(directory, &[], &[]);
    let script = vec![
        problem(422, "invalid_value"),
        answer(201, PUSHED),
        answer(200, LINK),
        problem(404, "not_found"),
    ];
    let shop = FakeShop::start(script);
    let user = User::new();
    let child = user.start(&["--server", &shop.url(), "theme", "dev", directory.to_str().unwrap()]);
    let end = Instant::now() + Duration::from_secs(60);
    for requests in [1, 3] {
        while shop.received().len() < requests && Instant::now() < end {
            std::thread::sleep(Duration::from_millis(20));
        }
        fs::write(directory.join("parts/.new"), requests.to_string()).unwrap();
        fs::rename(directory.join("parts/.new"), directory.join("parts/own.html")).unwrap();
    }
    let ran = finish(child);
    assert!(ran.stderr.starts_with("what invalid_value is about\n"), "{ran:?}");
    assert_eq!(ran.stdout.trim(), "https://shop.example/?preview=x");
    assert_eq!(shop.received()[2].target, "/admin/v1/themes/newest/preview");
}
