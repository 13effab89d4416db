import { isRecord, type Json } from '../../../contracts/common/json.ts';
import type { SourceEdit } from '../../../contracts/gitops/source.ts';
import { readField } from '../../planning/source-changes.ts';
import type { FileTree } from '../../ports.ts';
import { cannotEdit, resolvePath } from './checkout.ts';
import { parseYaml } from './yaml.ts';

type Tree = ReadonlyMap<string, string>;

const kustomizationName = /(?:^|\/)(?:kustomization\.ya?ml|Kustomization)$/;
const pathFields = [
  'resources',
  'bases',
  'components',
  'patches',
  'patchesStrategicMerge',
  'patchesJson6902',
  'configMapGenerator',
  'helmCharts',
];

/** Returns the text of the files that can refer to others. */
export function decodeYamlFiles(tree: FileTree): Tree {
  const decoder = new TextDecoder();
  const files = [...tree.files].filter(([path]) => /\.(?:ya?ml|json)$/.test(path) || kustomizationName.test(path));
  return new Map(files.map(([path, bytes]) => [path, decoder.decode(bytes)]));
}

/**
 * Checks that one chain of kustomizations, Applications and Flux objects leads to a file.
 *
 * @param tree - The text of all files in the repository, if it could be read.
 * @throws MendgateError `Unprocessable` if another environment uses the file.
 */
export function rejectShared(
  file: string,
  { sharedPaths = [], valueFiles = [], directory, defaultNamespace }: SourceEdit,
  tree: Tree | undefined,
): void {
  const isValuesFile = valueFiles.includes(file) && file !== join(directory ?? '', 'values.yaml');
  const shared = isValuesFile ? file : directory;
  if (shared !== undefined && sharedPaths.includes(shared))
    throw cannotEdit(`another Application or mapping renders ${file} too`);
  if (tree === undefined) return;
  const seen = new Set<string>();
  for (let path = file; path !== '' && !seen.has(path); ) {
    seen.add(path);
    if (kustomizationName.test(path)) path = getParent(path);
    const [user, other] = listUsers(tree, path);
    if (other !== undefined)
      throw cannotEdit(`both ${user} and ${other} use ${path}, so an edit would change another environment`);
    // An Application may be generated, and then nothing in Git refers to it.
    const isIncluded = user !== undefined && path === directory && kustomizationName.test(user);
    // With Flux or a mapping, a kustomization in a parent directory may only collect the source.
    if (isIncluded && (defaultNamespace !== undefined || !`/${path}`.startsWith(`/${user}`.replace(/[^/]*$/, ''))))
      throw cannotEdit(`${user} includes ${path}, so an edit would change another environment`);
    // A chart is used by all environments, but each one names its own values file.
    if (user === undefined && path === file && isValuesFile) return;
    path = user ?? getParent(path);
  }
}

/** Returns the objects in a document, which may be a `List` or an array. */
export const expandList = (document: Json): Json[] => [readField(document, ['items']) ?? document].flat();

/** Whether a file may hold the values of an environment, judged by its path inside a chart. */
export const mayHoldValues = (path: string): boolean =>
  /\.ya?ml$/.test(path) &&
  !/^(?:\.|(?:Chart|values|requirements|helmfile|kustomization|artifacthub-\w+)\.ya?ml$|(?:templates|charts|crds|ci|tests)\/)/.test(
    path,
  );

/** Whether YAML text defines an object, unlike a values file. */
export const isManifest = (text: string): boolean => /^apiVersion:/m.test(text) && /^kind:/m.test(text);

const getParent = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));

/** Lists the files that refer to a path, once for each object in them that does. */
function listUsers(tree: Tree, path: string): string[] {
  if (path === '') return [];
  const name = path.slice(path.lastIndexOf('/') + 1);
  return [...tree].flatMap(([file, text]) => {
    const isKustomization = kustomizationName.test(file);
    const isInside = file.startsWith(`${path}/`);
    if (
      !(text.includes(name) || isInside) ||
      !(isKustomization || /kind"? *: *["']?(?:Kustomization|Application|HelmRelease)\b/.test(text))
    )
      return [];
    const uses = parseOrSkip(text)
      .flatMap(expandList)
      .filter((document) =>
        (isKustomization
          ? pathFields
              .flatMap((field) => listStrings(readField(document, [field])))
              .map((entry) => join(getParent(file), entry.replace(/^[^=/]*=/, '')))
          : listSourcePaths(document)
        ).includes(path),
      );
    return isKustomization && getParent(file) === path ? [] : uses.map(() => file);
  });
}

/** Returns an empty path for text that is not a path in the repository. */
function join(...parts: string[]): string {
  try {
    return resolvePath('', parts.join('/'));
  } catch {
    return '';
  }
}

/** Lists what an Application, Kustomization or HelmRelease renders, relative to the root of its repository. */
export function listSourcePaths(object: Json): string[] {
  const spec = readField(object, ['spec']);
  const sources = [spec, readField(spec, ['source']), readField(spec, ['sources'])].flat();
  const chart = readField(spec, ['chart', 'spec']);
  const isLocalChart = readField(chart, ['sourceRef', 'kind']) === 'GitRepository';
  return [
    ...(isLocalChart
      ? listStrings([readField(chart, ['chart']), readField(chart, ['valuesFiles'])]).map((path) => join(path))
      : []),
    ...sources.flatMap((source) => {
      const directories = listStrings(readField(source, ['path']));
      const files = listStrings([readField(source, ['components']), readField(source, ['helm', 'valueFiles'])]);
      const resolve = (path: string) =>
        /^[$/]/.test(path) ? join(path.replace(/^\$[^/]*/, '')) : join(...directories, path);
      return [...directories.map((path) => join(path)), ...files.map(resolve)];
    }),
  ];
}

function listStrings(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return Array.isArray(value) || isRecord(value) ? Object.values(value).flatMap(listStrings) : [];
}

/** Templates are not YAML, and what they refer to is unknown. */
function parseOrSkip(text: string): Json[] {
  try {
    return parseYaml(text, 'the file');
  } catch {
    return [];
  }
}
