// Configures ESLint to refuse what the oldest supported browsers lack, according to MDN's browser-compat-data.
// The ready-made rules skip custom properties and the methods of elements, so they miss `light-dark()` and `requestSubmit()`.

import { createRequire } from "node:module";

const { api, css, javascript } = createRequire(import.meta.url)("@mdn/browser-compat-data");

// docs/browsers.md states these.
export const SHOPPERS = { safari: 15.4, safari_ios: 15.4, samsunginternet_android: 20, firefox: 115, chrome: 109 };
export const STAFF = { safari: 17, safari_ios: 17, firefox: 125, chrome: 117 };

const parts = (feature) => Object.entries(feature).filter(([name, part]) => /^[a-z][\w-]*$/i.test(name) && part.__compat);

/** Returns the browsers that lack a feature, as text. */
function lacking(browsers, feature) {
  const has = ([browser, version]) =>
    [feature.__compat.support[browser] ?? []]
      .flat()
      .filter((support) => !support.flags && !support.prefix && !support.alternative_name)
      .some((support) => parseFloat(`${support.version_added}`.replace("≤", "")) <= version && !(parseFloat(support.version_removed) <= version));
  return Object.entries(browsers).filter((each) => !has(each)).map((each) => each.join(" ")).join(", ");
}

/** Yields the name, the data and the ESLint selector of each feature of CSS. */
function* styleFeatures() {
  for (const [name, property] of parts(css.properties)) {
    yield [name, property, `Declaration[property="${name}"]`];
    for (const [value, feature] of parts(property)) {
      yield [`${name}: ${value}`, feature, `Declaration[property="${name}"] > Value > Identifier[name="${value}"]`];
    }
  }
  for (const [name, feature] of [css.types, css.types.color, css.types.image, css.types.gradient].flatMap(parts)) {
    yield [`${name}()`, feature, `Function[name="${name}"]`];
    yield [`${name}()`, feature, `Raw[value=/(^|[^-\\w])${name}\\(/]`];
  }
  for (const [name, feature] of parts(css.selectors)) {
    yield [`:${name}`, feature, `:matches(PseudoClassSelector, PseudoElementSelector)[name="${name}"]`];
  }
  const { media } = css["at-rules"];
  const { length } = css.types;
  for (const [name, feature] of parts(css["at-rules"])) yield [`@${name}`, feature, `Atrule[name="${name}"]`];
  for (const [name, feature] of parts(media)) yield [`@media (${name})`, feature, `Feature[name="${name}"]`];
  for (const [name, feature] of parts(length)) yield [name, feature, `Dimension[unit="${name}"]`];
  yield ["dynamic viewport units", length.viewport_percentage_units_dynamic, "Dimension[unit=/^[dsl]v/]"];
  yield ["container units", length.container_query_length_units, "Dimension[unit=/^cq/]"];
  yield ["ranges in @media", media.range_syntax, "FeatureRange"];
  yield [":nth-child(of)", css.selectors["nth-child"].of_syntax, "Nth > SelectorList"];
  yield ["nesting", css.selectors.nesting, "Rule Rule"];
  yield ["a thickness in text-decoration", css.properties["text-decoration"].includes_thickness, 'Declaration[property="text-decoration"] Dimension'];
}

/** As `styleFeatures`. ESLint knows no types, so a member counts as missing only if no interface has one of its name. */
function* scriptFeatures(browsers) {
  const interfaces = [api, javascript.builtins].flatMap(parts);
  const members = interfaces.filter(([, feature]) => !lacking(browsers, feature)).flatMap(([, feature]) => parts(feature));
  const plain = (name) => name.replace(/_static$/, "");
  const present = new Set(members.filter(([, feature]) => !lacking(browsers, feature)).map(([name]) => plain(name)));
  for (const [name, feature] of [...interfaces, ...parts(api.Window)]) {
    yield [name, feature, `:matches(NewExpression, CallExpression)[callee.name="${name}"]`];
  }
  for (const [name, feature] of interfaces) {
    yield [name, feature, `MemberExpression[object.name="${name}"]`];
    for (const [member, part] of parts(feature).filter(([member]) => member.endsWith("_static") && present.has(plain(member)))) {
      yield [`${name}.${plain(member)}`, part, `MemberExpression[object.name="${name}"][property.name="${plain(member)}"]`];
    }
  }
  for (const [name, feature] of new Map(members.map(([name, feature]) => [plain(name), feature]))) {
    if (!present.has(name)) yield [name, feature, `MemberExpression[property.name="${name}"][computed=false][object.property.name!="dataset"]`];
  }
  yield ["the submitter in FormData", api.FormData.FormData.submitter, 'NewExpression[callee.name="FormData"][arguments.length=2]'];
  yield ["lookbehind", javascript.regular_expressions.lookbehind_assertion, "Literal[regex.pattern=/\\(\\?<[=!]/]"];
  yield ["static blocks", javascript.classes.static.initialization_blocks, "StaticBlock"];
}

function refuse(features, browsers, allowed, guard, advice) {
  const refused = [...features].flatMap(([name, feature, selector]) => {
    const without = !allowed.includes(name.split(": ")[0]) && !allowed.includes(name) && lacking(browsers, feature);
    return without ? [[selector, { selector: `${selector}:not(${guard})`, message: `Missing in ${without}: ${name}. ${advice}` }]] : [];
  });
  return { "no-restricted-syntax": ["error", ...new Map(refused).values()] };
}

const IN_SUPPORTS = 'Atrule[name="supports"] > AtrulePrelude *, Atrule[name="supports"][prelude.children.0.children.0.name!="not"] *';

export const styleRules = (browsers, polish) => refuse(styleFeatures(), browsers, polish, IN_SUPPORTS, "Put it inside @supports.");

export const scriptRules = (browsers) => refuse(scriptFeatures(browsers), browsers, [], "[optional=true] > .callee", "Do without it, or call it with `?.`.");
