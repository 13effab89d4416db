import { isRecord, type Json } from '../../../contracts/common/json.ts';
import type { Repository } from '../../../contracts/gitops/repository.ts';
import type { SourceChange, SourceEdit } from '../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { parseImage } from '../../../shared/kubernetes/image.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { findResourceManager } from '../../evidence/cluster/resource-manager.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import { readField } from '../source-changes.ts';
import {
  ApplicationSpec,
  type ArgoSource,
  FluxSourceSpec,
  findImageOverride,
  getArgoRevision,
  HelmReleaseSpec,
  isRendered,
  KustomizationSpec,
  listArgoSources,
  listArgoValueFiles,
  listOverrideFiles,
  listReferenced,
  parseSpec,
  type SourceRef,
} from './objects.ts';
import { cannotEdit, resolvePath } from './sources/checkout.ts';
import { isImage } from './sources/images.ts';
import { mergeValues } from './sources/manifests.ts';
import { addNames, describeRelease } from './sources/release.ts';
import { parseInlineValues } from './sources/values/edit-values.ts';
import { traceValues } from './sources/values/trace.ts';

/** Where to make a change. `url` may come from the cluster and is untrusted. */
export interface SourceLocation {
  url: string;
  /** Undefined means the default branch. */
  branch: string | undefined;
  edit: SourceEdit;
}

/** What is needed to find the source of an object. */
export interface LocateContext {
  cluster: Partial<Pick<Cluster, 'findGitOpsObjects' | 'get' | 'list' | 'listableKinds'>>;
  clusterName: string;
  repositories: readonly Repository[];
  /** How many managing objects have been followed. */
  depth?: number;
}

const maxDepth = 3;
const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob'] as const;

/**
 * Finds where an object is defined, from a mapping or from the Argo CD or Flux object that manages it. Helm values that
 * are written into that object are changed where it is defined in turn.
 *
 * @param changes - Empty for a deleted object.
 * @throws MendgateError `Unprocessable` with the reason if there is no single editable source.
 */
export async function locateSource(
  context: LocateContext,
  live: KubeObject,
  changes: SourceChange[],
): Promise<SourceLocation> {
  const release = describeRelease(live, await listSiblings(context, live), changes);
  return locateObject(context, live, { object: toName(live), changes, release });
}

const toName = ({ kind, metadata: { namespace, name } }: KubeObject): SourceEdit['object'] => ({
  kind,
  namespace,
  name,
});

/** Lists the other workloads in the namespace that the same object manages. */
async function listSiblings({ cluster }: LocateContext, live: KubeObject): Promise<KubeObject[]> {
  const { name, namespace } = live.metadata;
  if (namespace === undefined) return [];
  const kinds = workloadKinds.filter((kind) => cluster.listableKinds?.includes(kind) ?? true);
  const lists = await Promise.all(kinds.map((kind) => cluster.list?.(kind, namespace) ?? []));
  const manager = findResourceManager(live)?.name;
  return lists
    .flat()
    .filter(
      (other) =>
        (other.kind !== live.kind || other.metadata.name !== name) && findResourceManager(other)?.name === manager,
    );
}

/** @param live - The object to find: that of `edit`, or the one that holds its values. */
async function locateObject(context: LocateContext, live: KubeObject, edit: SourceEdit): Promise<SourceLocation> {
  const { name } = live.metadata;
  const mapped = findMapping(context, addNames(edit, [live.metadata.labels?.['app.kubernetes.io/instance']]));
  if (mapped !== undefined) return mapped;
  const { depth = 0 } = context;
  const manager = findResourceManager(live);
  const ref = manager?.definedBy;
  if (ref === undefined && manager?.name.startsWith('ApplicationSet'))
    throw cannotEdit(`the value is in the template of ${manager.name}, which other environments may use`);
  if (ref === undefined || depth >= maxDepth)
    throw cannotEdit(`the source of ${live.kind} ${name} is unknown: add a mapping to its repository`);
  const locate = { Application: locateApplication, Kustomization: locateKustomization, HelmRelease: locateHelmRelease }[
    ref.kind
  ];
  return locate({ ...context, depth: depth + 1 }, await requireObject(context, ref), edit);
}

function findMapping({ repositories, clusterName }: LocateContext, edit: SourceEdit): SourceLocation | undefined {
  const { object } = edit.inline ?? edit;
  const all = repositories.flatMap(({ url, mappings }) => mappings.map((mapping) => ({ ...mapping, url })));
  const inNamespace = all.filter(({ cluster, namespace }) => cluster === clusterName && namespace === object.namespace);
  const named = inNamespace.filter(({ name }) => name === object.name);
  const [found, other] = named.length > 0 ? named : inNamespace.filter(({ name }) => name === undefined);
  if (other !== undefined) throw cannotEdit(`several mappings match ${object.kind} ${object.name}`);
  if (found === undefined) return undefined;
  const directory = resolvePath('', found.path);
  const valueFiles = found.valueFiles?.map((file) => resolvePath(directory, file));
  return { url: found.url, branch: found.branch, edit: { ...edit, directory, valueFiles, recursive: true } };
}

async function requireObject(
  { cluster }: LocateContext,
  ref: Parameters<typeof listReferenced>[1],
): Promise<KubeObject> {
  const [found, other] = await listReferenced(cluster, ref);
  if (found !== undefined && other === undefined) return found;
  throw cannotEdit(
    `the cluster has ${other ? 'more than one' : 'no'} ${ref.kind} ${ref.name}: add a mapping to the repository`,
  );
}

/** Patches in the managing object apply after the source is rendered, so none may mention a changed field. */
function rejectOverrides(owner: KubeObject, overrides: unknown, edit: SourceEdit): void {
  const content = JSON.stringify(overrides ?? {});
  const change = edit.changes.find(({ path }) =>
    content.includes(
      edit.inline ? String(edit.inline.path.at(-1)) : (path.findLast((segment) => typeof segment === 'string') ?? ''),
    ),
  );
  if (change) throw cannotEdit(`${owner.kind} ${owner.metadata.name} may override ${formatFieldPath(change.path)}`);
}

/** Anyone who can label an object can name any manager, so the manager must name the object or its namespace too. */
function requireManaged(owner: KubeObject, namespace: string | undefined, edit: SourceEdit): void {
  const { object } = edit.inline ?? edit;
  const resources = readField(owner, ['status', 'resources']);
  // A pruned object is no longer listed. Only rendering shows that it belongs to the source.
  const isManaged =
    Array.isArray(resources) && edit.changes.length > 0
      ? resources.some((item) => Object.entries(object).every(([key, value]) => readField(item, [key]) === value))
      : namespace === object.namespace;
  if (!isManaged)
    throw cannotEdit(`${owner.kind} ${owner.metadata.name} does not deploy ${object.kind} ${object.name}`);
}

/** Values that an object holds. */
interface InlineValues {
  holder: KubeObject;
  path: string[];
}

const readInline = ({ holder, path }: InlineValues): Json => parseInlineValues(readField(holder, path));
const listInlinePaths = (layers: readonly InlineValues[]): string[] =>
  layers.flatMap((layer) => listValuePaths(readInline(layer)));

/**
 * Continues with the object whose values decide the changed fields.
 *
 * @param layers - Later ones override earlier ones.
 * @param hasFiles - Whether the release also has values files. A value that no layer is likely to hold is then looked for there.
 */
function locateInline(
  context: LocateContext,
  layers: readonly InlineValues[],
  edit: SourceEdit,
  hasFiles: boolean,
): Promise<SourceLocation> | undefined {
  const merged = layers.map(readInline).reduce<Json | undefined>(mergeValues, {}) ?? {};
  const [best] = traceValues(merged, edit);
  const holds = (layer: InlineValues, depth?: number) =>
    best?.changes.some(({ path }) => readField(readInline(layer), path.slice(0, depth)) !== undefined);
  const deciding = layers.findLast((layer) => holds(layer));
  const isPresent = deciding !== undefined && best?.changes.every(({ before }) => before !== undefined);
  if (hasFiles && !best?.isLikely && !isPresent) return undefined;
  const layer = deciding ?? layers.findLast((item) => holds(item, -2)) ?? layers.at(-1);
  // Without files or a layer, there is nothing to edit.
  if (layer === undefined || (hasFiles && !isPresent && !holds(layer, -1))) return undefined;
  const overriddenValues = [
    ...(edit.overriddenValues ?? []),
    ...listInlinePaths(layers.slice(layers.indexOf(layer) + 1)),
  ];
  return locateObject(context, layer.holder, {
    ...edit,
    overriddenValues,
    inline: { object: toName(layer.holder), path: layer.path },
  });
}

/** Changes a field of a managing object where that object is defined. */
function locateField(
  context: LocateContext,
  owner: KubeObject,
  edit: SourceEdit,
  path: string[],
  after: Json,
): Promise<SourceLocation> {
  if (edit.changes.length > 1)
    throw cannotEdit(`${owner.kind} ${owner.metadata.name} sets the image, and the other changes belong in its source`);
  return locateObject(context, owner, {
    object: toName(owner),
    changes: [{ path, before: readField(owner, path), after }],
  });
}

function listValuePaths(values: unknown): string[] {
  if (!isRecord(values)) return [];
  return Object.entries(values).flatMap(([key, value]) =>
    isRecord(value) ? listValuePaths(value).map((rest) => `${key}.${rest}`) : [key],
  );
}

async function locateApplication(context: LocateContext, owner: KubeObject, edit: SourceEdit): Promise<SourceLocation> {
  const spec = parseSpec(ApplicationSpec, owner);
  requireManaged(owner, spec.destination.namespace, edit);
  const sources = listArgoSources(spec);
  const source = selectSource(owner, sources, edit);
  const field = ['spec', ...(spec.sources.length > 0 ? ['sources', String(sources.indexOf(source))] : ['source'])];
  const { images = [], components, ...kustomize } = source.kustomize ?? {};
  const image = edit.changes.find(isImage);
  const override = image && findImageOverride(images, image);
  // An entry with another tag than the live one is overridden by a file.
  if (override && !isOverridden(images[override.index], image))
    return locateField(context, owner, edit, [...field, 'kustomize', 'images', String(override.index)], override.after);
  rejectOverrides(owner, kustomize, edit);

  const { helm, chart, path, plugin } = source;
  const named = addNames(edit, [owner.metadata.name, helm?.releaseName, chart]);
  const layers = [helm?.valuesObject === undefined ? 'values' : 'valuesObject', 'parameters']
    .map((key) => ({ holder: owner, path: [...field, 'helm', key] }))
    .filter((layer) => readField(owner, layer.path) !== undefined);
  const hasFiles = path !== undefined || (helm?.valueFiles ?? []).length > 0;
  const inline = edit.inline === undefined && locateInline(context, layers, named, hasFiles);
  if (inline) return inline;
  return locateArgoFiles(source, sources, {
    ...named,
    recursive: source.directory?.recurse,
    ...(path !== undefined && {
      overrideFiles: listOverrideFiles(owner).map((name) => resolvePath(resolvePath('', path), name)),
    }),
    targetNamespace: source.kustomize?.namespace,
    defaultNamespace: spec.destination.namespace,
    components: components?.map((component) => resolvePath(resolvePath('', path ?? ''), component)),
    overriddenValues: edit.overriddenValues ?? listInlinePaths(layers).map((name) => name.replace(/\[.*/, '')),
    ...(plugin !== undefined && {
      untraceable: `Application ${owner.metadata.name} uses a plugin: add a mapping to the repository`,
    }),
  });
}

function isOverridden(entry: string | undefined, { before }: SourceChange): boolean {
  const [own, live] = [parseImage(entry?.split('=').at(-1)), parseImage(before)];
  return own.tag !== undefined && live.tag !== undefined && own.tag !== live.tag;
}

/** Selects the source that renders an object. Among several, the object's chart label decides. */
function selectSource(owner: KubeObject, sources: readonly ArgoSource[], { release, inline }: SourceEdit): ArgoSource {
  const rendered = sources.filter(isRendered);
  const label = inline === undefined ? release?.chart : undefined;
  const charts = rendered.filter(({ chart, helm }) => chart !== undefined || helm !== undefined);
  const named = charts.filter(({ chart, path }) => (chart ?? path)?.split('/').at(-1) === label);
  const plain = rendered.filter((source) => !charts.includes(source));
  const [source] =
    [rendered, ...(label === undefined ? [plain] : [named, charts])].find(({ length }) => length === 1) ?? [];
  if (source !== undefined) return source;
  throw cannotEdit(
    `the object cannot be traced to exactly one source of Application ${owner.metadata.name}: add a mapping to the repository`,
  );
}

/** Selects the repository of the values file with the highest precedence. */
function locateArgoFiles(source: ArgoSource, sources: readonly ArgoSource[], edit: SourceEdit): SourceLocation {
  const directory = resolvePath('', source.path ?? '');
  const files = listArgoValueFiles(source, sources);
  const last = files.at(-1)?.origin ?? source;
  const { repoURL, targetRevision, chart } = last;
  if (chart !== undefined) throw cannotEdit(`the chart ${chart} has no values file in Git`);
  const isSameTree = (other: ArgoSource) => other.repoURL === repoURL && other.targetRevision === targetRevision;
  const valueFiles = files.filter(({ origin }) => isSameTree(origin)).map(({ file }) => resolvePath(directory, file));
  return {
    url: repoURL,
    branch: getArgoRevision(last),
    edit: { ...edit, valueFiles, ...(isSameTree(source) && { directory }) },
  };
}

async function locateKustomization(
  context: LocateContext,
  owner: KubeObject,
  edit: SourceEdit,
): Promise<SourceLocation> {
  const {
    sourceRef,
    path = '',
    targetNamespace,
    patches = [],
    images = [],
    components,
  } = parseSpec(KustomizationSpec, owner);
  const image = edit.inline === undefined ? edit.changes.find(isImage) : undefined;
  const index = images.findIndex(({ name, newName }) => image && (newName ?? name) === parseImage(image.before).name);
  const entry = images[index];
  if (entry !== undefined) {
    const { name, tag, digest } = parseImage(image?.after);
    const after = {
      name: entry.name,
      ...((entry.newName || name !== entry.name) && { newName: name }),
      ...(tag && { newTag: tag }),
      ...(digest && { digest }),
    };
    return locateField(context, owner, edit, ['spec', 'images', String(index)], after);
  }
  const { kind } = (edit.inline ?? edit).object;
  rejectOverrides(
    owner,
    patches.filter(({ target }) => !/^\w+$/.test(target?.kind ?? '') || target?.kind === kind),
    edit,
  );
  const directory = resolvePath('', path);
  return {
    ...(await locateGitRepository(context, owner, sourceRef)),
    edit: {
      ...edit,
      directory,
      recursive: true,
      targetNamespace,
      components: components?.map((component) => resolvePath(directory, component)),
    },
  };
}

async function locateHelmRelease(context: LocateContext, owner: KubeObject, edit: SourceEdit): Promise<SourceLocation> {
  const { valuesFrom, chart, chartRef, releaseName, targetNamespace, postRenderers } = parseSpec(
    HelmReleaseSpec,
    owner,
  );
  const { name, namespace } = owner.metadata;
  requireManaged(owner, targetNamespace ?? namespace, edit);
  rejectOverrides(owner, postRenderers, edit);
  if (edit.inline !== undefined) throw cannotEdit(`the values are rendered by the chart of HelmRelease ${name}`);
  const named = addNames(edit, [
    name,
    releaseName ?? targetNamespace,
    chart?.spec.chart.split('/').at(-1),
    chartRef?.name,
  ]);
  const layers: InlineValues[] = [];
  for (const { kind, name: mapName, valuesKey = 'values.yaml', targetPath } of valuesFrom) {
    const ref = { apiVersion: 'v1', kind: 'ConfigMap', namespace, name: mapName } as const;
    const holder = kind === 'ConfigMap' && !targetPath ? await context.cluster.get?.(ref) : undefined;
    if (holder !== undefined) layers.push({ holder, path: ['data', valuesKey] });
    // Values that cannot be read may override all earlier ones.
    else if (!targetPath) layers.length = 0;
  }
  const own = { holder: owner, path: ['spec', 'values'] };
  if (layers.length === 0 || readField(owner, own.path) !== undefined) layers.push(own);
  const targetPaths = valuesFrom.flatMap(({ targetPath }) => targetPath ?? []);
  // With the default strategy, Flux ignores changes to a chart's files until its version changes.
  const hasFiles = chart?.spec.reconcileStrategy === 'Revision' && valuesFrom.length === 0;
  const inline = locateInline(context, layers, { ...named, overriddenValues: targetPaths }, hasFiles);
  if (inline !== undefined) return inline;
  if (chart === undefined) throw cannotEdit(`HelmRelease ${name} has no values in Git`);
  const valueFiles = chart.spec.valuesFiles.map((file) => resolvePath('', file));
  return {
    ...(await locateGitRepository(context, owner, chart.spec.sourceRef)),
    edit: {
      ...named,
      directory: resolvePath('', chart.spec.chart),
      valueFiles,
      overriddenValues: listInlinePaths(layers),
    },
  };
}

async function locateGitRepository(
  context: LocateContext,
  owner: KubeObject,
  { kind, name, namespace = owner.metadata.namespace }: SourceRef,
): Promise<Omit<SourceLocation, 'edit'>> {
  if (kind !== 'GitRepository')
    throw cannotEdit(`the source is ${kind} ${name}: add a mapping to the repository that it is built from`);
  const { url, ref } = parseSpec(FluxSourceSpec, await requireObject(context, { kind, namespace, name }));
  if (ref.commit || ref.semver || ref.tag)
    throw cannotEdit(`GitRepository ${name} follows a tag or commit, so a merge would not be deployed`);
  return { url, branch: ref.name ?? ref.branch ?? 'master' };
}
