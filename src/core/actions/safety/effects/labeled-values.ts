// Finds the values whose own key does not say what they set, as in a JSON patch or a list of parameters.

import type { FieldPath } from '../../../../contracts/changes/change.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseYamlDocuments } from '../../../../shared/common/parse-yaml.ts';
import { type Field, listFields, listValues, toFieldId } from '../../../evidence/changes/fields.ts';
import type { Entry } from '../../../evidence/settings/syntax.ts';

const labelKey = /(?:name|key|path)$/i;
const valueKey = /value$/i;
/** A document can be a string in another one, such as a patch in the values of a chart. */
const maxNesting = 3;
/** Keeps the number of results linear in that of the fields. */
const maxLabels = 10;

/** Lists the labeled values in a YAML or JSON text, and in the documents inside it. Any other text has none. */
export function listLabeledValues(text: string, nesting = maxNesting): Entry[] {
  if (nesting === 0 || !/[{\n]/.test(text) || !/value|from|principal|\\/i.test(text)) return [];
  const fields = [...listValues(parseDocuments(text)).values()];
  return [...readLabels(fields), ...fields.flatMap((field) => listLabeledValues(field.text, nesting - 1))];
}

/** Lists the labeled values of the map that a field of an object is in, if the field is a label or a value. */
export function listLabeledNeighbors(object: KubeObject | undefined, path: FieldPath): Entry[] {
  const { map, key } = locate(path);
  if (!labelKey.test(key) && !valueKey.test(key) && key !== 'from') return [];
  return readLabels([...listFields(object).values()].filter((field) => locate(field.path).map === map));
}

function parseDocuments(text: string): unknown[] {
  const { documents } = parseYamlDocuments(text, { merge: true, schema: 'failsafe' });
  return documents.flatMap((document) => {
    // Many parsers accept a repeated key, and take its last value.
    if (document.errors.some(({ code }) => code !== 'DUPLICATE_KEY')) return [];
    try {
      return [document.toJS()];
    } catch {
      return [];
    }
  });
}

/** Returns the ID of the nearest map around a field, and the field's key in it. */
function locate(path: FieldPath): { map: string; key: string } {
  const index = path.findLastIndex((part) => typeof part === 'string');
  return { map: toFieldId(path.slice(0, Math.max(0, index))), key: String(path[index] ?? '') };
}

function readLabels(fields: readonly Field[]): Entry[] {
  const located = fields.map((field) => ({ ...field, ...locate(field.path) }));
  // Further labels must not push the pointer of a JSON patch beyond the limit.
  const labels = Map.groupBy(
    located.filter(({ key }) => labelKey.test(key)).sort((a, b) => a.key.length - b.key.length),
    ({ map }) => map,
  );
  return located.flatMap(({ map, key, schema, text }) => {
    // In an IAM policy, the keys below a principal only say which type it has.
    if (/\.(?:Not)?Principal\b/.test(schema)) return [{ name: 'principal', value: text }];
    // A JSON patch can copy any other value, which is as unknown as that of a variable.
    const value = valueKey.test(key) ? text : key === 'from' && text.startsWith('/') ? `$${text}` : '';
    if (value === '') return [];
    return (labels.get(map) ?? []).slice(0, maxLabels).map((label) => ({ name: toName(label.text), value }));
  });
}

/** Writes a JSON pointer like the schema of a field. */
const toName = (label: string): string =>
  label.startsWith('/')
    ? label
        .replace(/\/(?:\d+|-)(?=\/|$)/g, '/*')
        .replaceAll('/', '.')
        .replace(/~[01]/g, '.')
        .slice(1)
    : label;
