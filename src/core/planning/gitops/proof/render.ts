import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import { RenderCommand } from '../../../../contracts/gitops/rendering.ts';
import type { FileTree } from '../../../platform/ports/git.ts';
import { parseYaml } from '../sources/yaml.ts';
import { applyOverrideFiles } from './argo-options.ts';
import { isChartTest, isDefinition, parseObjects } from './documents.ts';
import { collectChart, fetchChart, listDependencies } from './helm.ts';
import { buildKustomizeJob, findKustomization, type Overrides } from './kustomize.ts';
import type { Place, RenderSource } from './source.ts';
import {
  cannotRender,
  findPath,
  getDirectory,
  isWithin,
  listFiles,
  type RenderContext,
  readText,
  rejectLinks,
  requireFile,
  requirePath,
  toBytes,
  withFiles,
} from './tree.ts';

/** Renders a source, and returns the text of each YAML document. */
export async function renderSource(
  context: RenderContext,
  edited: FileTree,
  declared: RenderSource,
): Promise<string[]> {
  const { from } = declared;
  if ('problem' in from) throw cannotRender(from.problem);
  const open = async ({ remote }: Place) => (remote ? context.fetchRepository(remote.url, remote.revision) : edited);
  const [tree, directory] = 'path' in from ? [await open(from), from.path] : [await fetchChart(context, from), ''];
  const source = applyOverrideFiles(declared, tree, directory);
  const { overrides = {} } = source;
  const kustomize = async (files: FileTree, path: string, added: Overrides) =>
    splitDocuments(await context.render(await buildKustomizeJob(context, files, path, added)));
  if (findKustomization(tree, directory) && !source.helm?.valueFiles.length && 'path' in from)
    return kustomize(tree, directory, overrides);

  const documents: string[] = [];
  if (isChart(tree, directory)) documents.push(...(await renderChart(context, source, tree, directory, open)));
  else {
    rejectLinks(tree, directory);
    for (const path of listManifests(tree, directory, source.recursive))
      documents.push(
        ...(tree.files.has(path)
          ? splitDocuments(readText(tree, path)).filter(mayBeObject)
          : await kustomize(tree, path, {})),
      );
  }
  if (Object.keys(overrides).length === 0) return documents;
  // Flux often sets only the namespace, and plain manifests must not need a program for that.
  if (Object.keys(overrides).join() === 'namespace' && !isChart(tree, directory))
    return [
      ...documents.filter(isDefinition),
      ...parseObjects(documents.filter((text) => !isDefinition(text))).map((object) =>
        JSON.stringify({ ...object, metadata: { ...object.metadata, namespace: overrides.namespace } }),
      ),
    ];
  const wrapper = [
    { path: requirePath(directory, 'kustomization.yaml'), after: 'resources: [.rendered]' },
    {
      path: requirePath(directory, '.rendered'),
      after: documents.filter(hasContent).join('\n---\n'),
    },
  ];
  return kustomize(withFiles(tree, wrapper), directory, overrides);
}

/** A directory of manifests can also hold files that are not deployed, such as the values of a chart. */
const mayBeObject = (text: string): boolean => text.includes('apiVersion') && text.includes('kind');

const hasContent = (text: string): boolean => /^[ \t]*[^\s#]/m.test(text);

/** Whether a directory has a Chart.yaml. */
export const isChart = ({ files }: FileTree, directory: string): boolean =>
  files.has(requirePath(directory, 'Chart.yaml'));

/** Splits a YAML stream without parsing it. */
export const splitDocuments = (text: string): string[] =>
  text.split(/^---(?=\s|$)/m).filter((part) => part.trim() !== '');

async function renderChart(
  context: RenderContext,
  { helm, namespace, label }: RenderSource,
  tree: FileTree,
  directory: string,
  open: (place: Place) => Promise<FileTree>,
): Promise<string[]> {
  const layers: Uint8Array[] = [];
  for (const place of helm?.valueFiles ?? []) {
    const origin = await open(place);
    if (origin.files.has(place.path) || !helm?.skipsMissingFiles) layers.push(requireFile(origin, place.path));
  }
  layers.push(...(helm?.values ?? []).map(toBytes));
  const values = layers.map((content, index) => [`values-${index}.yaml`, content] as const);
  const command = RenderCommand.safeParse({
    program: 'helm',
    release: helm?.release ?? 'release',
    namespace,
    isUpgrade: helm?.isUpgrade ?? false,
    valueFiles: values.map(([name]) => name),
    parameters: helm?.parameters ?? [],
  }).data;
  if (command === undefined) throw cannotRender(`the release name of ${label} is not valid`);
  const files = new Map([...(await collectChart(context, tree, directory)), ...values]);
  return splitDocuments(await context.render({ command, files })).filter((text) => !isChartTest(text));
}

/** Lists the manifests in a directory. As in Flux, a subdirectory with a kustomization is listed in place of its files. */
function listManifests(tree: FileTree, directory: string, recursive = false): string[] {
  const manifests = listFiles(tree, directory).filter(
    (path) => /\.(?:ya?ml|json)$/.test(path) && (recursive || getDirectory(path) === directory),
  );
  const toResource = (path: string) => {
    let resource = path;
    for (let parent = getDirectory(path); parent.length > directory.length; parent = getDirectory(parent))
      if (findKustomization(tree, parent)) resource = parent;
    return resource;
  };
  return [...new Set(manifests.map(toResource))];
}

/**
 * Lists the files and directories of the edited repository that a source reads. It does not fail for a source that
 * cannot be rendered, and may list too much.
 */
export function listInputs(tree: FileTree, declared: RenderSource): Set<string> {
  const [applied] = attempt(() =>
    'path' in declared.from && !declared.from.remote ? [applyOverrideFiles(declared, tree, declared.from.path)] : [],
  );
  const { from, helm, recursive, overrides, overrideFiles = [] } = applied ?? declared;
  const inputs = new Set((helm?.valueFiles ?? []).filter(({ remote }) => !remote).map(({ path }) => path));
  if (!('path' in from) || from.remote) return inputs;
  const visit = (path: string | undefined): void => {
    if (path === undefined || inputs.has(path)) return;
    const kustomization = findKustomization(tree, path);
    if (tree.files.has(path) || kustomization !== undefined || isChart(tree, path)) inputs.add(path);
    if (kustomization !== undefined) {
      inputs.add(kustomization);
      for (const reference of listReferences(tree, kustomization)) visit(reference);
    } else if (isChart(tree, path)) {
      for (const file of listFiles(tree, path)) if (!isValuesFile(file, path)) inputs.add(file);
      for (const { repository } of attempt(() => listDependencies(tree, path)))
        if (repository?.startsWith('file://')) visit(findPath(path, repository.slice(7)));
    }
  };
  visit(from.path);
  if (!inputs.has(from.path)) for (const path of listManifests(tree, from.path, recursive)) visit(path);
  for (const text of listStrings(overrides ?? {})) visit(findPath(from.path, text));
  // The directory can hold the override files of other Applications too.
  for (const path of inputs) if (isOverrideFile(path)) inputs.delete(path);
  for (const path of overrideFiles) if (tree.files.has(path)) inputs.add(path);
  return inputs;
}

const isOverrideFile = (path: string): boolean => /(?:^|\/)\.argocd-source[^/]*\.yaml$/.test(path);

/** Whether a file in a chart's directory holds the values of one environment, which Helm reads only on request. */
export function isValuesFile(path: string, chart: string): boolean {
  const relative = path.slice(chart ? chart.length + 1 : 0);
  return (
    isWithin(path, chart) &&
    /values.*\.ya?ml$/.test(relative) &&
    !/^(?:values\.yaml$|(?:templates|charts|ci|tests)\/)/.test(relative)
  );
}

const referencesByContent = new WeakMap<Uint8Array, string[]>();

/** Lists what any string in a kustomization would refer to as a path, so that unknown fields are covered too. */
export function listReferences(tree: FileTree, file: string): string[] {
  const content = requireFile(tree, file);
  const directory = getDirectory(file);
  const references =
    referencesByContent.get(content) ??
    listStrings(attempt(() => parseYaml(readText(tree, file), file)))
      .flatMap((text) => findPath(directory, text.slice(text.indexOf('=') + 1)) ?? [])
      .filter((path) => path !== directory);
  referencesByContent.set(content, references);
  return references;
}

/** The values of these keys are often also the name of a directory. */
const nameKeys = new Set(['name', 'namespace', 'commonLabels', 'labels', 'commonAnnotations', 'literals', 'target']);

function listStrings(value: Json): string[] {
  if (typeof value === 'string') return [value];
  if (Array.isArray(value)) return value.flatMap(listStrings);
  return isRecord(value)
    ? Object.entries(value).flatMap(([key, item]) => (nameKeys.has(key) ? [] : listStrings(item)))
    : [];
}

/** Returns an empty list for a file that cannot be read. */
export function attempt<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}
