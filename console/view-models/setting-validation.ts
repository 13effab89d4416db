import { jsonLanguage } from '@codemirror/lang-json';
import { type SettingName, settingSchemas } from '../../src/contracts/config/settings.ts';
import { formatSettingIssues } from '../../src/views/config/removed-fields.ts';

/** What is wrong with a document. `path` leads to the first invalid field. */
interface DraftProblem {
  message: string;
  path: readonly PropertyKey[];
}

/** Validates an edited document with the server's schema. */
export function validateSettingDraft(name: SettingName, text: string): DraftProblem | undefined {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    return { message: `Invalid JSON: ${error instanceof Error ? error.message : 'parse error'}`, path: [] };
  }
  const { error } = settingSchemas[name].safeParse(document);
  const [issue] = error?.issues ?? [];
  if (error === undefined || issue === undefined) return undefined;
  const unknownKey = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
  return { message: formatSettingIssues(name, error), path: [...issue.path, ...unknownKey] };
}

type JsonNode = ReturnType<typeof jsonLanguage.parser.parse>['topNode'];

/** Returns the position of the first syntax error or, without one, of the invalid field. */
export function locateProblem(text: string, { path }: DraftProblem): { line: number; column: number } {
  const tree = jsonLanguage.parser.parse(text);
  let offset: number | undefined;
  tree.iterate({
    enter({ type, from }) {
      if (type.isError) offset ??= from;
    },
  });
  let node = tree.topNode.firstChild ?? tree.topNode;
  for (const key of path) node = findChild(text, node, String(key)) ?? node;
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
