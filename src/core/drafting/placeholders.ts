// Turns the values that a page's reader must fill in into the parameters of a runbook.

import type { SyntaxNode, Word } from 'unbash';
import type { RunbookDefinition, RunbookParameter } from '../../contracts/runbooks/definition.ts';
import { splitCamelCase } from '../../shared/knowledge/text.ts';
import { shortNames } from '../policy/command-guard/kubectl.ts';
import { secretName } from '../policy/command-guard/rules/credentials.ts';
import {
  anglePlaceholder,
  applyEdits,
  bracePlaceholder,
  type Edit,
  getText,
  listFreeVariables,
  listNodes,
  parseCode,
} from './syntax.ts';

/** A command with expressions, and the parameters that they read. */
export interface Template {
  text: string;
  parameters: RunbookDefinition['parameters'];
}

/** The words that do not say which value is meant, as in `<my-pod-name>` and `<value of pod label from alert>`. */
const filler = /^(my|your|the|name|value|of|label|from|alert)$/;
/** Prometheus sets these labels to the target that it scraped, which is rarely what a page means. */
const scrapeLabels = ['job', 'service', 'endpoint'];
/** `[POD]` or `{pod}`. In quotes, these are parts of a regular expression or a JSONPath. */
const bracketPlaceholder = /\[((?:[A-Z]{2}|[a-z]{3})[\w|-]{0,58})\]|(?<![$%@])\{([A-Za-z][\w-]{1,60})\}/g;
const capitalsPlaceholder = /(?<=^|[=/])[A-Z]+(?:_[A-Z]+)+$/;

/** Returns the expression that reads a parameter. */
export const referTo = (parameter: string): string => `\${{ params.${parameter} }}`;

/** A name, a host with its port, or an absolute path. Whoever sends an alert must not choose a URL or an assignment. */
const plainValue = '[\\w.@-]+(:\\d+)?|/[\\w./-]*';

/**
 * Returns a parameter that the alert's label fills. Without such a label, the approver is asked.
 *
 * @param condition - A CEL condition, without which the label is not used.
 */
export function fromLabel(label: string, condition?: string): RunbookParameter {
  const value = label === 'namespace' ? 'alert.namespace' : `alert.labels.${label}`;
  return { type: 'string', from: condition ? `${condition} ? ${value} : ''` : value, pattern: plainValue };
}

/** Gives `$POD`, `<pod-name>` and `[POD_NAME]` the same name. */
function nameParameter(placeholder: string): string {
  const words =
    splitCamelCase(placeholder)
      .toLowerCase()
      .match(/[a-z\d]+/g) ?? [];
  const significant = words.filter((word) => !filler.test(word)).join('_');
  const name = /^[a-z]/.test(significant) ? significant : words.join('_');
  // kube-state-metrics names its labels after the long names of types.
  return shortNames.get(name) ?? name.slice(0, 60);
}

/**
 * Replaces the placeholders of a command with expressions. A placeholder for a credential is kept, because a parameter
 * cannot hold one.
 *
 * @param outputs - The expressions for the variables that earlier steps compute, by name.
 */
export function bindPlaceholders(
  code: string,
  language: 'shell' | 'sql',
  outputs: ReadonlyMap<string, string>,
): Template {
  const parameters: Template['parameters'] = {};
  function bind(written: string, placeholder: string, isLabel = false): string {
    if (secretName.test(placeholder.replace(/\W/g, '_'))) return written;
    const name = isLabel ? placeholder.replaceAll('-', '_') : nameParameter(placeholder);
    parameters[name] = isLabel || !scrapeLabels.includes(name) ? fromLabel(name) : { type: 'string' };
    return referTo(name);
  }
  // In the Go template of `kubectl -o template`, `{{end}}` is not a placeholder.
  const hasGoTemplate = code.replace(bracePlaceholder, '').includes('{{');
  const text = code
    .replace(bracePlaceholder, (match, labels, name) =>
      hasGoTemplate && !labels ? match : bind(match, name, !!labels),
    )
    .replace(anglePlaceholder, (match, name) => bind(match, name));
  // A value in SQL is a bound parameter, which has no quotes.
  if (language === 'sql') return { text: text.replace(/'(\$\{\{ [\w.]+ \}\})'/g, '$1'), parameters };

  const variables = listFreeVariables(text).map((use) => ({
    ...use,
    text: outputs.get(use.name) ?? bind(getText(text, use), use.name),
  }));
  const words = listNodes(parseCode(text))
    .flatMap(listPlainArguments)
    .map((word): Edit => {
      const written = getText(text, word);
      const bound = written
        .replace(bracketPlaceholder, (match, inBrackets, inBraces) => bind(match, inBrackets ?? inBraces))
        .replace(capitalsPlaceholder, (match) => bind(match, match));
      return { pos: word.pos, end: word.end, text: bound };
    });
  return { text: applyEdits(text, [...variables, ...words]), parameters };
}

/** Lists the arguments without quotes or expansions. What grep searches for is often in capitals, so it is taken literally. */
function listPlainArguments(node: SyntaxNode): Word[] {
  if (node.type !== 'Command') return [];
  const isSearch = node.name?.value.endsWith('grep') === true;
  return node.args
    .filter((argument) => argument.type === 'Word')
    .filter(({ text }) => !/['"`$\\(]/.test(text) && !(isSearch && capitalsPlaceholder.test(text)));
}
