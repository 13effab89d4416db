import { jsonLanguage } from '@codemirror/lang-json';
import { type SettingName, settingSchemas } from '../../src/contracts/config/settings.ts';
import { formatSettingIssues } from '../../src/views/config/removed-fields.ts';

/**
 * Validates an edited document with the server's schema.
 *
 * @returns The error message, or undefined if the document is valid.
 */
export function validateSettingDraft(name: SettingName, text: string): string | undefined {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    return `Invalid JSON: ${error instanceof Error ? error.message : 'parse error'}`;
  }
  const result = settingSchemas[name].safeParse(document);
  return result.success ? undefined : formatSettingIssues(name, result.error);
}

type JsonNode = ReturnType<typeof jsonLanguage.parser.parse>['topNode'];

/** Returns the position of the first syntax error or, without one, of the field that the message starts with. */
export function locateProblem(text: string, message: string): { line: number; column: number } {
  const tree = jsonLanguage.parser.parse(text);
  let offset: number | undefined;
  tree.iterate({
    enter({ type, from }) {
      if (type.isError) offset ??= from;
    },
  });
  const [, path = '', unknownKey = ''] = /^([^:]*): (?:has the unknown fields? "(.*?)")?/.exec(message) ?? [];
  let node = tree.topNode.firstChild ?? tree.topNode;
  for (const key of [...path.split('.'), unknownKey]) node = findChild(text, node, key) ?? node;
  const lines = text.slice(0, offset ?? node.from).split('\n');
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}

function findChild(text: string, parent: JsonNode, key: string): JsonNode | null | undefined {
  if (parent.name === 'Object')
    return parent.getChildren('Property').find(({ from }) => text.startsWith(JSON.stringify(key), from))?.lastChild;
  const items: JsonNode[] = [];
  // Brackets and commas are nodes too.
  for (let child = parent.firstChild; child; child = child.nextSibling) if (/^\w/.test(child.name)) items.push(child);
  return items[Number.parseInt(key, 10)];
}
