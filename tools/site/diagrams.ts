import type { Code, Root } from 'mdast';
import { render } from 'mermaid';
import { visit } from 'unist-util-visit';

/** A remark plugin that replaces each `mermaid` code block with an image, so that the browser loads no renderer. */
export const renderDiagrams = () => async (tree: Root) => {
  const blocks: Code[] = [];
  visit(tree, 'code', (node) => {
    if (node.lang === 'mermaid') blocks.push(node);
  });
  for (const block of blocks) {
    const { svg } = await render('diagram', block.value);
    const source = `data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`;
    Object.assign(block, { type: 'html', value: `<img class="diagram" alt="Diagram" src="${source}">` });
  }
};
