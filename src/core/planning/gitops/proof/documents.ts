// Reads YAML documents as Kubernetes objects. A document that is left out here would be a change that nobody sees.
import * as z from 'zod';
import { copyAsJson, isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseYamlDocuments } from '../../../../shared/common/parse-yaml.ts';
import { cannotRender } from './tree.ts';

const Name = z.union([z.string(), z.number().transform(String)]).optional();
/** Only the fields that identify an object are validated. The others are compared as they are. */
const IdentifiedObject = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({ name: Name, generateName: Name, namespace: Name }),
});

/** Whether a document is a CustomResourceDefinition, which can be too large to parse. */
export const isDefinition = (text: string): boolean => /^kind: CustomResourceDefinition/m.test(text);

/** Whether only `helm test` creates a document. Helm's `--skip-tests` would also drop one that is an upgrade hook too. */
export const isChartTest = (text: string): boolean =>
  /helm\.sh\/hook\W+test/.test(text) &&
  parseObjects([text]).every(({ metadata }) =>
    /^test(?:-success)?$/.test(metadata.annotations?.['helm.sh/hook'] ?? ''),
  );

/** Whether the API server chooses the name, so that several objects can have the same one here. */
export const hasGeneratedName = ({ metadata }: KubeObject): boolean => metadata.name === metadata.generateName;

/**
 * Parses rendered documents as Kubernetes does.
 *
 * @throws MendgateError `Unprocessable` if a document is not empty, an object or a list of objects.
 */
export function parseObjects(documents: readonly string[]): KubeObject[] {
  return documents
    .flatMap((text) => parseYamlDocuments(text, { version: '1.1' }).documents)
    .flatMap((document) => {
      // Charts often print a label twice. The last value counts.
      if (document.errors.some(({ code }) => code !== 'DUPLICATE_KEY'))
        throw cannotRender('a rendered document is too large or is not valid YAML');
      return listItems(copyAsJson(document.toJS() ?? null));
    })
    .map((item) => {
      const object = readObject(item);
      if (object === undefined)
        throw cannotRender('a rendered document is not a Kubernetes object with a kind and a name');
      return object;
    });
}

/** Returns the items of a list, or else the document itself. The items of a typed list may leave out their type. */
export function listItems(document: Json): Json[] {
  if (!isRecord(document)) return document === null ? [] : [document];
  const { apiVersion = null, kind, items } = document;
  if (typeof kind !== 'string' || !kind.endsWith('List') || items === undefined)
    return Object.keys(document).length === 0 ? [] : [document];
  const type = { apiVersion, kind: kind.replace(/List$/, '') || null };
  return [items].flat().flatMap((item) => listItems(isRecord(item) ? { ...type, ...item } : item));
}

/** Returns undefined if the content has no type or name. `generateName` stands for a name that is not known yet. */
export function readObject(content: Json): KubeObject | undefined {
  const object = IdentifiedObject.safeParse(dropNulls(content)).data;
  const name = object?.metadata.name || object?.metadata.generateName;
  return object && name ? { ...object, metadata: { ...object.metadata, name } } : undefined;
}

/** In the values of a chart, null removes a default. Elsewhere it is the same as no value. */
function dropNulls(value: Json): Json {
  if (Array.isArray(value)) return value.map(dropNulls);
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).filter(([, item]) => item !== null);
  return Object.fromEntries(
    entries.map(([key, item]) => [key, /^values(?:Object)?$/.test(key) ? item : dropNulls(item)]),
  );
}
