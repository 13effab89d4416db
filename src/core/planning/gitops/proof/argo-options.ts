// The Helm and Kustomize options of an Argo CD source, which files in its directory can replace.
// Source: "Store Overrides In Git" in https://argo-cd.readthedocs.io/en/stable/user-guide/parameters/
import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { FileTree } from '../../../platform/ports/git.ts';
import { readField } from '../../source-changes.ts';
import { ArgoOptions } from '../objects.ts';
import { parseYaml } from '../sources/yaml.ts';
import type { Overrides } from './kustomize.ts';
import type { RenderSource } from './source.ts';
import { cannotRender, readText, requirePath } from './tree.ts';

const kustomizeKeys = ['namePrefix', 'nameSuffix', 'patches', 'components', 'namespace', 'replicas', 'commonLabels'];

/** Converts the Kustomize options of a source. */
export function toOverrides({ images, ...options }: ArgoOptions['kustomize'] = {}): Overrides {
  const fields = Object.entries(options).filter(([key]) => kustomizeKeys.includes(key));
  return { ...(Object.fromEntries(fields) as Overrides), ...(images && { images: images.map(parseImageOverride) }) };
}

/** Reads `old=new:tag`, `name:tag` or `name@digest`. */
function parseImageOverride(entry: string): Json {
  const [first = '', second] = entry.split('=');
  const [reference = '', digest] = (second ?? first).split('@');
  const [newName = '', newTag] = reference.split(/:(?=[^/]*$)/);
  return {
    name: second === undefined ? newName : first,
    newName,
    ...(newTag && { newTag }),
    ...(digest && { digest }),
  };
}

/** Converts the values that a source has besides its files. */
export const toHelmValues = (helm: ArgoOptions['helm']) => ({
  values: [helm?.valuesObject ? JSON.stringify(helm.valuesObject) : (helm?.values ?? '')],
  // Argo CD escapes commas, which would start another value.
  parameters: (helm?.parameters ?? []).map((item) => ({
    ...item,
    value: item.value.startsWith('{') ? item.value : item.value.replace(/(?<!\\),/g, '\\,'),
  })),
});

/** Applies the override files that exist. Each is a merge patch, so its lists replace those of the Application. */
export function applyOverrideFiles(source: RenderSource, tree: FileTree, directory: string): RenderSource {
  return (source.overrideFiles ?? [])
    .filter((file) => tree.files.has(file))
    .reduce((current, file) => applyOverrideFile(current, parseYaml(readText(tree, file), file)[0], directory), source);
}

function applyOverrideFile(source: RenderSource, content: Json | undefined, directory: string): RenderSource {
  const options = ArgoOptions.safeParse(content ?? {}).data;
  if (options === undefined || source.helm === undefined)
    throw cannotRender(`an override file of ${source.label} is invalid`);
  const given = readField(content, ['helm']);
  const has = (key: string) => isRecord(given) && key in given;
  if (has('valuesObject') || has('fileParameters'))
    throw cannotRender(`an override file of ${source.label} has Helm options that Mendgate cannot merge`);
  const { values, parameters } = toHelmValues(options.helm);
  const { remote } = 'path' in source.from ? source.from : {};
  const toPlace = (file: string) => ({
    path: file.startsWith('/') ? requirePath('', file.slice(1)) : requirePath(directory, file),
    ...(remote && { remote }),
  });
  return {
    ...source,
    overrides: { ...source.overrides, ...toOverrides(options.kustomize) },
    helm: {
      ...source.helm,
      release: options.helm?.releaseName ?? source.helm.release,
      ...(has('valueFiles') && { valueFiles: options.helm?.valueFiles.map(toPlace) ?? [] }),
      ...(has('values') && { values }),
      ...(has('parameters') && { parameters }),
    },
  };
}
