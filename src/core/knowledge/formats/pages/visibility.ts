import { compile } from 'css-select';
import type { AnyNode, Document, Element } from 'domhandler';
import { type AtRule, type Container, parse, type Root } from 'postcss';
import { findAll, getText } from './html.ts';

/** How a reader sees an element. */
export type Visibility = 'visible' | 'hidden' | 'struck';

/** A declaration that decides whether text is shown. */
interface Declaration {
  property: string;
  effect: Visibility;
  /** Of the declarations of one property, the last one with the highest priority applies. */
  priority: number;
}
type Rule = Declaration & { matches(element: Element): boolean };

/** The styles of browsers, and of the classes whose style sheets are usually missing from an exported page. */
const defaultStyles = String.raw`
  title, script, style, noscript, template, iframe, desc, metadata, xml, datalist, rp, nav, pre button,
  [hidden]:not([hidden=until-found]), .hidden:not([class*=':']), .d-none:not([class*='d-md'], [class*='d-lg']),
  .headerlink, .linenos, .lineno, .msocomtxt, .msocomanchor, #breadcrumb-section, #footer:has(> .footer-body),
  ac\:placeholder, ac\:task-id, ac\:task-uuid, ac\:adf-fallback, ac\:adf-attribute,
  ac\:parameter:not([ac\:name=title], [ac\:name=key]),
  ac\:structured-macro:has(> ac\:parameter[ac\:name=hidden]:contains(true)) { display: none }
  del, s, strike, .strike, .strikethrough, .line-through, .text-decoration-line-through, .diff-html-removed {
    text-decoration: line-through
  }`;
/** Tabs and folded sections are hidden only until the reader selects them. */
const isFolded = compile<AnyNode, Element>(
  '[role=tabpanel], .tab-pane, .tabs-pane, .tabbed-block, .tabbed-content, .collapse, .expand-content',
);

const effects: readonly { property: string; names: RegExp; values: RegExp; effect: Visibility }[] = [
  { property: 'display', names: /^display$/i, values: /^none$/i, effect: 'hidden' },
  { property: 'visibility', names: /^visibility$/i, values: /^(hidden|collapse)$/i, effect: 'hidden' },
  { property: 'mso-hide', names: /^mso-hide$/i, values: /^all$/i, effect: 'hidden' },
  { property: 'decoration', names: /^text-decoration(-line)?$/i, values: /line-through/i, effect: 'struck' },
];
const priorities = { page: 1e6, attribute: 2e6, important: 4e6 };

/** Browsers skip invalid CSS. If a style sheet has an error, each of its rules is parsed alone. */
function parseCss(css: string, separator: RegExp): Root[] {
  const tryParse = (text: string) => {
    try {
      // A comment can name a source map, which the library would read from the disk.
      return [parse(text, { map: false })];
    } catch {
      return [];
    }
  };
  const whole = tryParse(css);
  return whole.length > 0 ? whole : css.split(separator).flatMap(tryParse);
}

const listDeclarations = ({ nodes = [] }: Container, priority: number): Declaration[] =>
  nodes.flatMap((node) => {
    if (node.type !== 'decl') return [];
    return effects
      .filter(({ names }) => names.test(node.prop))
      .map(({ property, values, effect }) => ({
        property,
        effect: values.test(node.value) ? effect : 'visible',
        priority: priority + (node.important ? priorities.important : 0),
      }));
  });

/** Whether a rule applies on a wide screen. */
const isForScreen = ({ name, params }: AtRule): boolean =>
  /^(layer|supports)$/.test(name) || (name === 'media' && !/^print|max-|width ?</.test(params));

/** Approximates the specificity of a selector by its IDs, its classes and attributes, and its types. */
const getSpecificity = (selector: string): number =>
  [/#/g, /[.[:]/g, /(^|[\s>+~])[a-z]/gi].reduce((sum, part) => sum * 100 + (selector.match(part)?.length ?? 0), 0);

function listRules(container: Container, priority: number): Rule[] {
  return (container.nodes ?? []).flatMap((node) => {
    if (node.type === 'atrule') return isForScreen(node) ? listRules(node, priority) : [];
    if (node.type !== 'rule') return [];
    return node.selectors.flatMap((selector) => {
      try {
        return listDeclarations(node, priority + getSpecificity(selector)).map((declaration) => ({
          ...declaration,
          matches: compile<AnyNode, Element>(selector),
        }));
      } catch {
        // The library rejects pseudo-elements and invalid selectors, which select no text.
        return [];
      }
    });
  });
}

const defaultRules = listRules(parse(defaultStyles), 0);

/** Returns a function that applies a page's CSS to an element. Its descendants share an element's visibility. */
export function createVisibilityTest(page: Document, linked: readonly string[]): (element: Element) => Visibility {
  // Word puts the content of a style element into an HTML comment.
  const embedded = findAll('style:not([media=print])', page).map((style) => getText(style).replace(/<!--|-->/g, ''));
  const sheets = [...linked, ...embedded].flatMap((css) => parseCss(css, /(?<=\})/));
  const rules = [...defaultRules, ...sheets.flatMap((sheet) => listRules(sheet, priorities.page))];
  const withdrawing = rules.filter(({ effect }) => effect !== 'visible');
  return (element) => {
    const { style } = element.attribs;
    const own = style ? parseCss(style, /;/).flatMap((root) => listDeclarations(root, priorities.attribute)) : [];
    if (own.length === 0 && !withdrawing.some(({ matches }) => matches(element))) return 'visible';
    const declarations = [...rules.filter(({ matches }) => matches(element)), ...own];
    declarations.sort((a, b) => a.priority - b.priority);
    const applied = new Set(new Map(declarations.map(({ property, effect }) => [property, effect])).values());
    // A page that a script reveals starts with a hidden body.
    if (applied.has('hidden') && !isFolded(element) && !/^(html|body)$/.test(element.name)) return 'hidden';
    return applied.has('struck') || /^(del|s|strike)$/.test(element.name) ? 'struck' : 'visible';
  };
}
