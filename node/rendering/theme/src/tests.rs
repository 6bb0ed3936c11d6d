use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::settings::settings;
use shop::storefront::StorefrontSettings;
use shop::testing::Harness;
use shopnode_languages::{Language, Texts};

use crate::files::{BUILT_IN, Kind};
use crate::{Frame, Locale, Theme, ThemeError};

const PAGE: &str = "pages/test.html";
const PART: &str = "parts/test.html";

fn frame() -> Frame {
    let harness = Harness::new();
    let view = harness.view();
    Frame::read(&view, &settings(&view).unwrap(), &StorefrontSettings::default(), Locale::default(), "")
        .unwrap()
}

fn compile(files: &[(&str, &str)]) -> Result<Theme, ThemeError> {
    Theme::compile(
        1,
        files.iter().map(|(path, text)| ((*path).to_owned(), text.as_bytes().to_vec())).collect(),
    )
}

/// Renders the first file, on a stack as small as those of the node's threads.
fn render(files: &[(&str, &str)], page: &Value) -> Result<String, ThemeError> {
    let frame = frame();
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(2 << 20);
        let work = || compile(files)?.render_strictly(files[0].0, &frame, page);
        thread.spawn_scoped(scope, work).unwrap().join().unwrap()
    })
}

/// Checks that each source, as the second line of a page, fails there with one of the causes, which `|` separates.
fn refused(cases: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (source, causes) in cases {
        let found = render(&[(PAGE, &format!("<p>\n{source}"))], &json!({})).map(|text| text.len());
        let is_right = found.as_ref().is_err_and(|error| {
            (error.file.as_str(), error.line) == (PAGE, Some(2))
                && causes.split('|').any(|cause| error.detail.contains(cause))
        });
        wrong.extend((!is_right).then(|| format!("{source:.120}: {found:?}")));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_mistake_is_reported_with_its_file_and_line() {
    refused(&[
        ("{% if %}", "syntax error"),
        ("{{ [1, }}", "syntax error"),
        ("{{ pgae.title }}", "undefined"),
        ("{{ page.titel }}", "undefined"),
        ("{% if false %}{% elif page.titel %}{% endif %}", "undefined"),
        ("{{ 'a'|pprint }}", "unknown"),
        ("{{ page }}", "not text"),
        ("{{ 'a' ~ 'b' }}", "append"),
        ("{% include '../../etc/passwd' %}", "not found"),
    ]);
    let error =
        render(&[(PAGE, "{% include 'parts/test.html' %}"), (PART, "\n\n{{ no }}")], &json!({})).unwrap_err();
    assert!(error.to_string().starts_with("parts/test.html:3: "), "{error}");
    assert_eq!(compile(&[("locales/en.toml", "a = 'b'\nc = ")]).unwrap_err().line, Some(2));
    for path in ["../pages/a.html", "/pages/a.html", "console/a.html", "assets/a.html", "locales/french.toml"]
    {
        assert_eq!(compile(&[(path, "")]).unwrap_err().file, path);
    }
}

#[test]
fn guards_do_not_change_what_a_template_means() {
    let page = json!({"list": [1, 2, 3], "map": {"a": "<"}});
    for (source, expected) in [
        ("a {{- 1 -}} b {%- if true -%} c {%- endif %} d{{2}}", "a1bc d2"),
        ("{% set a=[1,[2]] %}{{ a[1][0] }}{{ [4, 5][1] }}{{ {'k':{'l':6}}.k.l }}{{ (7) }}", "2567"),
        ("{% set a, b = 1, 2 %}{% set c %}<{{ b }}>{% endset %}{% set d = c %}{{ a }}{{ d }}", "1<2>"),
        ("{% for k, v in page.map|items %}{{ k }}{{ v }}{% endfor %}", "a&lt;"),
        ("{% for (a, b) in [(1, 2)] %}{{ b }}{% endfor %}", "2"),
        ("{% for n in page.list if n not in (1, 3) %}{{ n }}{% else %}none{% endfor %}", "2"),
        ("{% set some = page.list[:2] %}{{ some|length }}{{ some|json }}", "2[1,2]"),
        ("{% if false %}a{% elif not true %}b{% elif [0] %}c{% endif %}", "c"),
        (
            "{% macro m(a, b=[1]) %}{{ a }}{{ b[0] }}{{ caller() }}{% endmacro %}{% call m(a=0) %}2{% endcall %}",
            "012",
        ),
        ("{% set a = page.no %}{% set b = 1 if false %}{{ a is defined }}{{ b is defined }}", "falsefalse"),
        ("{% raw %}{{ [a] }}{% endraw %}{# [ #}{{ page.no|default('é') }}", "{{ [a] }}é"),
    ] {
        assert_eq!(render(&[(PAGE, source)], &page).as_deref(), Ok(expected), "{source}");
    }
}

/// A developer starts from copies of these files.
#[test]
fn the_built_in_templates_are_valid_in_a_theme() {
    let rendered = |theme: &Theme| {
        let mut all = Vec::new();
        theme.examples(|_, text| all.push(text)).unwrap();
        all
    };
    let templates = BUILT_IN.iter().filter(|(path, _)| Kind::of(path) == Ok(Kind::Template));
    let copy =
        Theme::compile(0, templates.map(|(path, bytes)| ((*path).to_owned(), bytes.to_vec())).collect());
    assert_eq!(rendered(&copy.unwrap()), rendered(&Theme::compile(0, BTreeMap::new()).unwrap()));
}

#[test]
fn endless_work_is_stopped() {
    // Equal texts of 2 MB. Comparing or indexing them is one step.
    let text = format!("{{% for _ in range(1000) %}}{}{{% endfor %}}", "é".repeat(1000));
    let large = ["a", "b"].map(|name| format!("{{% set {name} %}}{text}{{% endset %}}")).concat();
    assert_eq!(render(&[(PAGE, &format!("{large}{{{{ a == b }}}}"))], &json!({})).as_deref(), Ok("true"));
    let repeated = |body: &str| {
        format!(
            "{large}{{% for _ in range(99999) %}}{{% for _ in range(99999) %}}{body}{{% endfor %}}{{% endfor %}}"
        )
    };
    let stopped = "check its loops";
    refused(&[
        (&repeated(""), stopped),
        (&repeated("{{ a == b }}"), stopped),
        (&repeated("{% if a[999999] %}{% endif %}"), stopped),
        (&repeated("{% if range(99999)|last %}{% endif %}"), stopped),
        (&format!("{large}{{% for c in a if a[999999] == 'x' %}}{{% endfor %}}"), stopped),
    ]);
}

#[test]
fn recursion_is_stopped() {
    refused(&[
        ("{% include 'pages/test.html' %}", "recursion"),
        ("{% import 'pages/test.html' as a %}", "recursion"),
        ("{% extends 'pages/test.html' %}", "cycle"),
        ("{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}", "recursion"),
        ("{% for a in [1] recursive %}{{ loop([1]) }}{% endfor %}", "recursion"),
    ]);
}

/// A block costs only one level of the limit, and as much stack as an `include`.
#[test]
fn recursion_of_blocks_is_stopped() {
    refused(&[("{% block a %}{{ self.a() }}{% endblock %}", "recursion")]);
    let file = |number: usize| {
        let source = format!(
            "{{% extends 'parts/{}.html' %}}{{% block a %}}{{{{ super() }}}}{{% endblock %}}",
            number + 1
        );
        (format!("parts/{number}.html"), source)
    };
    let files: Vec<_> = (0..150).map(file).collect();
    let mut files: Vec<_> = files.iter().map(|(path, source)| (path.as_str(), source.as_str())).collect();
    files.push(("parts/150.html", "{% block a %}{% endblock %}"));
    assert!(render(&files, &json!({})).unwrap_err().detail.contains("recursion"));
}

#[test]
fn texts_cannot_fill_the_memory() {
    let doubled = |step: &str| format!("{{% set a = '{{a}}{{a}}' %}}{}", step.repeat(60));
    let full = "16 MiB|check its loops";
    refused(&[
        (&doubled("{% set a = a|append(a) %}"), full),
        (&doubled("{% set a = a|with(a=a) %}"), full),
        (&doubled("{% set a = a|replace('', a) %}"), full),
        (&doubled("{% set a = a|split('')|join(a) %}"), full),
        (&doubled("{% set a = [a, a]|json %}"), full),
        (&doubled("{% set a %}{{ a }}{{ a }}{% endset %}"), full),
        (&format!("{{% for _ in range(99999) %}}{}{{% endfor %}}", "x".repeat(200_000)), full),
        ("{{ 'a' * 9999999999 }}", "times"),
    ]);
}

#[test]
fn lists_cannot_grow_deep_or_wide() {
    let start = "{% set a = [1] %}";
    let stored = |value: &str, times| {
        format!("{start}{}{{{{ a in 'x' }}}}", format!("{{% set a = {value} %}}").repeat(times))
    };
    let passed = |value: &str| {
        format!(
            "{start}{}{{{{ a in 'x' }}}}{}",
            format!("{{% with a = {value} %}}").repeat(60),
            "{% endwith %}".repeat(60)
        )
    };
    let full = "16 MiB|too deeply|check its loops";
    refused(&[
        (&stored("[a]", 10_000), full),
        (&stored("a, a", 60), full),
        (&passed("[a, a, a, a, a, a, a, a]"), full),
        (&passed("1 and (a, a)"), full),
        (&passed("{'a': a, 'b': a}"), full),
        (&passed("no|default(a=a, b=a)"), "named"),
        (&passed("a[:][:][:][:][:]"), "slices"),
        ("{% for a in [1] %}{{ (loop.changed)(loop) }}{% endfor %}", "loop.changed"),
        ("{% for a in [1] %}{{ loop.cycle() }}{% endfor %}", "loop.cycle"),
        ("{% set a|default(page, true) %}{% endset %}", "`set` block"),
        ("{% from 'parts/test.html' import a as b %}", "rename"),
    ]);
    let imports = format!(
        "{{% set m = 1 %}}{}{{{{ m|items in 'x' }}}}",
        "{% import 'parts/test.html' as m %}".repeat(60)
    );
    let error =
        render(&[(PAGE, &imports), (PART, "{% set a = m %}{% set b = m %}")], &json!({})).unwrap_err();
    assert_eq!((error.file.as_str(), error.line), (PART, Some(1)), "{error}");
    for source in [stored("a[:]", 2_000), passed("a[:][:][:][:]")] {
        assert_eq!(render(&[(PAGE, &source)], &json!({})).as_deref(), Ok("false"));
    }
}

#[test]
fn the_compiler_survives_any_nesting() {
    let nested = |open: &str, close: &str, times| format!("{}1{}", open.repeat(times), close.repeat(times));
    let value = |open, close, times| format!("{{{{ {} }}}}", nested(open, close, times));
    refused(&[
        (&value("not ", "", 50_000), "too long"),
        (&value("", "|a", 100_000), "too long"),
        (&value("1 if a else ", "", 10_000), "too long"),
        (&format!("{{% for {}", "(".repeat(200_000)), "too long"),
        (&value("(", ")", 200), "recursion"),
        (&value("", ".a.a", 120), "undefined|syntax"),
        (&nested("{% if a %}", "{% endif %}", 10_000), "recursion"),
        (&format!("{{% if a %}}{}{{% endif %}}", "{%elif a%}".repeat(20_000)), "elif"),
    ]);
    let key = ["a"; 70].join(".");
    let texts = format!("a = {}", nested(&format!("{{{key} = "), "}", 70));
    assert_eq!(compile(&[("locales/en.toml", &texts)]).unwrap_err().file, "locales/en.toml");
    let long = "{{a}}".repeat(40_000);
    assert!(compile(&[(PAGE, &long), (PART, &long)]).unwrap_err().detail.contains("too long"));
}

#[test]
fn an_extreme_number_is_an_error() {
    let source = "{% for a in range(9223372036854775807, -9223372036854775807, -9223372036854775807 - 1) %}{{ no }}{% endfor %}{{ no }}";
    assert_eq!(render(&[(PAGE, source)], &json!({})).unwrap_err().file, PAGE);
}

#[test]
fn hostile_text_stays_text() {
    let page = json!({"title": "</script><b a='\"&{x}"});
    let html = "&lt;/script&gt;&lt;b a=&#39;&quot;&amp;{x}";
    for (path, source, expected) in [
        (PAGE, "{{ page.title }}", html),
        (PAGE, "{{ '{title}'|with(title=page.title, x='no') }}", html),
        (PAGE, "{{ ''|safe|append(page.title) }}", html),
        (PAGE, "{% macro m(a) %}{{ a }}{% endmacro %}{{ m([page.title][0]) }}", html),
        (PAGE, "{{ page|json }}", r#"{"title":"\u003c/script\u003e\u003cb a=\u0027\"\u0026{x}"}"#),
        (
            PAGE,
            "{{ [['\"', '<'], ['b', 'B']]|options('b') }}",
            "<option value=\"&quot;\">&lt;</option>\n<option value=\"b\" selected>B</option>\n",
        ),
        ("emails/test.html", "{{ page.title }}", html),
        ("emails/test.txt", "{{ page.title }}", "</script><b a='\"&{x}"),
    ] {
        assert_eq!(render(&[(path, source)], &page).as_deref(), Ok(expected), "{source}");
    }
}

#[test]
fn texts_are_merged_by_language() {
    let theme = compile(&[
        ("locales/en.a.toml", "[test]\nkept = 'Kept'\nchanged = 'Old'"),
        ("locales/en.b.toml", "\u{feff}[test]\nchanged = 'New'"),
        ("locales/de.toml", "[test]\nchanged = 'Neu'"),
        (PAGE, "{{ t.test.kept }} {{ t.test.changed }}"),
    ])
    .unwrap();
    assert_eq!(theme.render(PAGE, &frame(), &json!({})).unwrap(), "Kept New");
    let texts =
        Language::CONSOLE.map(|language| theme.text(&Texts::built_in(language), "test", "changed").unwrap());
    assert_eq!(texts, ["New", "Neu"]);
}

#[test]
fn a_theme_replaces_built_in_texts_and_the_merchant_replaces_those_of_the_theme() {
    let own = "[cart]\ntitle = 'Sac'\nremove = 'Ôter'";
    let theme =
        compile(&[("locales/fr.toml", own), ("locales/en.toml", "[cart]\nupdate = 'Go'\nnew = 'New'")])
            .unwrap();
    let mut harness = Harness::new();
    harness.active_version = shop::VERSIONS.most;
    let texts = [("cart.title".to_owned(), Some("Cabas".to_owned()))].into();
    harness.ok(shop::storefront::SetTexts { language: "fr".into(), replace: false, texts });
    let texts = Texts::read(&harness.view(), "fr-CA".parse().unwrap()).unwrap();
    let found = ["title", "remove", "update", "new"].map(|name| theme.text(&texts, "cart", name).unwrap());
    assert_eq!(found, ["Cabas", "Ôter", texts.get("cart", "update"), "New"]);
}

#[test]
fn the_built_in_theme_stands_in_for_a_template_that_fails() {
    let frame = frame();
    let page = json!({});
    let templates =
        BUILT_IN.iter().map(|(path, _)| *path).filter(|path| Kind::of(path) == Ok(Kind::Template));
    for path in templates.take(3).chain([PAGE]) {
        let theme = compile(&[(path, "{{ page.own }}")]).unwrap();
        assert_eq!(theme.render(path, &frame, &json!({"own": "Own"})).unwrap(), "Own");
        assert_eq!(theme.render(path, &frame, &page), Theme::built_in().render(path, &frame, &page));
    }
}
