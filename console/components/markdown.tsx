import Markdown, { type MarkdownToJSX, RuleType } from 'markdown-to-jsx/react';
import { Fragment, type ReactNode } from 'react';
import { sanitizeText } from '../../src/text/text.ts';

/** The author chooses a link's text, so the host is shown too. Any other address than HTTP or HTTPS becomes text. */
function SafeLink({ href = '', children }: { href?: string; children?: ReactNode }): ReactNode {
  const url = URL.parse(href);
  if (url === null || !/^https?:$/.test(url.protocol) || url.username || url.password) return children;
  const isAddress = [children].flat().every((text) => text === href);
  return (
    <a href={url.href} target="_blank" rel="noopener noreferrer">
      {children}
      {!isAddress && ` (${url.host})`}
    </a>
  );
}

const TextOnly = ({ children }: { children?: ReactNode }): ReactNode => children;

const buildOptions = (hasLinks: boolean): MarkdownToJSX.Options => ({
  disableParsingRawHTML: true,
  disableFrontmatter: true,
  forceBlock: true,
  wrapper: Fragment,
  // The author names footnotes, and their IDs must not collide with those of the page.
  slugify: (name, slugify) => `note-${slugify(name)}`,
  overrides: { a: hasLinks ? SafeLink : TextOnly },
  renderRule(next, node, renderChildren, state) {
    switch (node.type) {
      // An entity can stand for a control character, so the text is sanitized again after parsing.
      case RuleType.text:
        return sanitizeText(node.text);
      case RuleType.image:
        return sanitizeText(node.alt ?? '');
      case RuleType.gfmTask:
        return node.completed ? '☑' : '☐';
      // Headings nest under those of the page, and get no ID that the author chooses.
      case RuleType.heading: {
        const Heading = node.level > 2 ? 'h4' : 'h3';
        return <Heading key={state.key}>{renderChildren(node.children, state)}</Heading>;
      }
      // The language and attributes of a code block are left out.
      case RuleType.codeBlock:
        return <pre key={state.key}>{node.text}</pre>;
      default:
        return next();
    }
  },
});
const options = { withLinks: buildOptions(true), withoutLinks: buildOptions(false) };

/** Renders untrusted Markdown. HTML is shown as text, and an image as its description, so nothing is loaded or run. */
export const UntrustedMarkdown = ({ text, hasLinks }: { text: string; hasLinks: boolean }): ReactNode => (
  <div className="mg-markdown">
    <Markdown options={hasLinks ? options.withLinks : options.withoutLinks}>{sanitizeText(text)}</Markdown>
  </div>
);
