import * as z from 'zod';
import { Json } from '../../contracts/common/json.ts';
import type { Repository } from '../../contracts/gitops/repository.ts';
import type { GitOpsKind, SourceChange, SourceEdit } from '../../contracts/gitops/source.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import { findResourceManager } from '../actions/resource-manager.ts';
import { formatFieldPath, isRecord, readField } from '../planning/source-changes.ts';
import type { Cluster } from '../ports.ts';
import { cannotEdit, resolvePath } from './sources/checkout.ts';
import { findValueChanges, overlaps } from './sources/helm.ts';
import { parseYaml } from './sources/yaml.ts';

const text = z.string().optional();
const SourceRef = z.object({ kind: z.string(), name: z.string(), namespace: text });

/** Source: the CRDs of Argo CD (argoproj.io/v1alpha1) and Flux (toolkit.fluxcd.io). */
const ArgoSource = z.object({
  repoURL: z.string(),
  targetRevision: text,
  path: text,
  chart: text,
  ref: text,
  directory: z.object({ recurse: z.boolean().optional() }).optional(),
  kustomize: z.looseObject({ namespace: text }).optional(),
  plugin: z.unknown().optional(),
  helm: z
    .object({
      valueFiles: z.array(z.string()).optional(),
      values: text,
      valuesObject: Json.optional(),
      parameters: z.array(z.object({ name: z.string() })).optional(),
    })
    .optional(),
});
type ArgoSource = z.infer<typeof ArgoSource>;
const ApplicationSpec = z.object({
  source: ArgoSource.optional(),
  sources: z.array(ArgoSource).optional(),
  destination: z.object({ namespace: text }),
});
const KustomizationSpec = z.looseObject({ sourceRef: SourceRef, path: text, targetNamespace: text });
const HelmReleaseSpec = z.looseObject({
  targetNamespace: text,
  values: Json.optional(),
  valuesFrom: z.array(z.unknown()).default([]),
  chart: z
    .object({
      spec: z.object({
        chart: z.string(),
        sourceRef: SourceRef,
        reconcileStrategy: text,
        valuesFiles: z.array(z.string()).default([]),
      }),
    })
    .optional(),
});
const GitRepositorySpec = z.object({
  url: z.string(),
  ref: z.object({ branch: text, name: text, tag: text, semver: text, commit: text }).default({}),
});

/** Where to make a change. `url` may come from the cluster and is untrusted. */
export interface SourceLocation {
  url: string;
  /** Undefined means the default branch. */
  branch: string | undefined;
  edit: SourceEdit;
}

/** What is needed to find the source of an object. */
export interface LocateContext {
  cluster: Pick<Cluster, 'findGitOpsObjects'>;
  clusterName: string;
  repositories: readonly Repository[];
  /** How many managing objects have been followed. */
  depth?: number;
}

const maxDepth = 3;

/**
 * Finds where an object is defined, from a mapping or from the Argo CD or Flux object that manages it. Helm values that
 * are written into that object are changed where it is defined in turn.
 *
 * @throws MendgateError `Unprocessable` with the reason if there is no single editable source.
 */
export async function locateSource(
  context: LocateContext,
  live: KubeObject,
  changes: SourceChange[],
): Promise<SourceLocation> {
  const { name, namespace } = live.metadata;
  const edit = { object: { kind: live.kind, namespace, name }, changes };
  const mapped = findMapping(context, edit);
  if (mapped !== undefined) return mapped;
  const { depth = 0 } = context;
  const ref = findResourceManager(live)?.definedBy;
  if (ref === undefined || depth >= maxDepth)
    throw cannotEdit(`the source of ${live.kind} ${name} is unknown: add a mapping to its repository`);
  const locate = { Application: locateApplication, Kustomization: locateKustomization, HelmRelease: locateHelmRelease }[
    ref.kind
  ];
  return locate({ ...context, depth: depth + 1 }, await requireObject(context, ref), edit);
}

function findMapping({ repositories, clusterName }: LocateContext, edit: SourceEdit): SourceLocation | undefined {
  const { object } = edit;
  const inNamespace = repositories
    .flatMap(({ url, mappings }) => mappings.map((mapping) => ({ ...mapping, url })))
    .filter(({ cluster, namespace }) => cluster === clusterName && namespace === object.namespace);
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
  { kind, namespace, name }: { kind: GitOpsKind; namespace?: string | undefined; name: string },
): Promise<KubeObject> {
  const named = (await cluster.findGitOpsObjects?.(kind, name)) ?? [];
  const [found, other] = named.filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace);
  if (found !== undefined && other === undefined) return found;
  throw cannotEdit(
    `the cluster has ${other ? 'more than one' : 'no'} ${kind} ${name}: add a mapping to the repository`,
  );
}

function parseSpec<T>(schema: z.ZodType<T>, { kind, metadata, spec }: KubeObject): T {
  const parsed = schema.safeParse(spec);
  if (parsed.success) return parsed.data;
  throw cannotEdit(`the spec of ${kind} ${metadata.name} is not supported`);
}

/** Patches in the managing object apply after the source is rendered, so none may mention a changed field. */
function rejectOverrides(owner: KubeObject, overrides: unknown, { changes }: SourceEdit): void {
  const content = JSON.stringify(overrides ?? {});
  const change = changes.find(({ path }) =>
    content.includes(path.findLast((segment) => typeof segment === 'string') ?? ''),
  );
  if (change) throw cannotEdit(`${owner.kind} ${owner.metadata.name} may override ${formatFieldPath(change.path)}`);
}

/** Anyone who can label an object can name any manager, so the manager must name the object or its namespace too. */
function requireManaged(owner: KubeObject, namespace: string | undefined, { object }: SourceEdit): void {
  const resources = readField(owner, ['status', 'resources']);
  const isManaged = Array.isArray(resources)
    ? resources.some((item) => Object.entries(object).every(([key, value]) => readField(item, [key]) === value))
    : namespace === object.namespace;
  if (!isManaged)
    throw cannotEdit(`${owner.kind} ${owner.metadata.name} does not deploy ${object.kind} ${object.name}`);
}

/** Returns the changes to inline values, if they decide every changed field. */
function findInlineChanges(values: Json | undefined, { object, changes }: SourceEdit): SourceChange[] | undefined {
  const found = changes.map((change) => findValueChanges(values ?? {}, object, change));
  if (!found.every((item) => item !== undefined)) return undefined;
  return found.flat().map((change) => ({ ...change, before: readField(values, change.path) }));
}

const prefixChanges = (prefix: string[], changes: readonly SourceChange[]): SourceChange[] =>
  changes.map((change) => ({ ...change, path: [...prefix, ...change.path] }));

function listValuePaths(values: unknown): string[] {
  if (!isRecord(values)) return [];
  return Object.entries(values).flatMap(([key, value]) =>
    isRecord(value) ? listValuePaths(value).map((rest) => `${key}.${rest}`) : [key],
  );
}

async function locateApplication(context: LocateContext, owner: KubeObject, edit: SourceEdit): Promise<SourceLocation> {
  const spec = parseSpec(ApplicationSpec, owner);
  requireManaged(owner, spec.destination.namespace, edit);
  const sources = spec.sources ?? (spec.source ? [spec.source] : []);
  const [source, other] = sources.filter(({ path, chart }) => path !== undefined || chart !== undefined);
  if (source === undefined || other !== undefined || source.plugin !== undefined)
    throw cannotEdit(
      `Application ${owner.metadata.name} uses a plugin or does not render exactly one source: add a mapping to the repository`,
    );
  rejectOverrides(owner, source.kustomize, edit);

  const { values = '', valuesObject, parameters = [] } = source.helm ?? {};
  const parameterNames = parameters.map(({ name }) => name.replace(/\[.*/, ''));
  const inline = findInlineChanges(valuesObject, edit);
  if (inline?.every(({ path }) => !parameterNames.some((name) => overlaps(name, formatFieldPath(path))))) {
    const field = spec.sources ? ['sources', String(sources.indexOf(source))] : ['source'];
    return locateSource(context, owner, prefixChanges(['spec', ...field, 'helm', 'valuesObject'], inline));
  }
  return locateArgoFiles(source, sources, {
    ...edit,
    recursive: source.directory?.recurse,
    targetNamespace: source.kustomize?.namespace,
    defaultNamespace: spec.destination.namespace,
    overriddenValues: [...parameterNames, ...listValuePaths(valuesObject ?? parseYaml(values, 'helm.values')[0])],
  });
}

/** A values file named `$name/path` is in the source whose `ref` is `name`. The last file has the highest precedence. */
function locateArgoFiles(source: ArgoSource, sources: readonly ArgoSource[], edit: SourceEdit): SourceLocation {
  const directory = resolvePath('', source.path ?? '');
  const files = (source.helm?.valueFiles ?? []).map((file) => {
    const origin = sources.find(({ ref }) => file.startsWith(`$${ref}/`));
    return { origin: origin ?? source, path: resolvePath(directory, origin ? file.slice(file.indexOf('/')) : file) };
  });
  const { repoURL, targetRevision, chart } = files.at(-1)?.origin ?? source;
  if (chart !== undefined) throw cannotEdit(`the chart ${chart} has no values file in Git`);
  const isSameTree = (other: ArgoSource) => other.repoURL === repoURL && other.targetRevision === targetRevision;
  const valueFiles = files.filter(({ origin }) => isSameTree(origin)).map(({ path }) => path);
  return {
    url: repoURL,
    branch: targetRevision === 'HEAD' ? undefined : targetRevision || undefined,
    edit: { ...edit, valueFiles, ...(isSameTree(source) && { directory }) },
  };
}

async function locateKustomization(
  context: LocateContext,
  owner: KubeObject,
  edit: SourceEdit,
): Promise<SourceLocation> {
  const { sourceRef, path = '', targetNamespace, patches, images } = parseSpec(KustomizationSpec, owner);
  rejectOverrides(owner, { patches, images }, edit);
  return {
    ...(await locateGitRepository(context, owner, sourceRef)),
    edit: { ...edit, directory: resolvePath('', path), recursive: true, targetNamespace },
  };
}

async function locateHelmRelease(context: LocateContext, owner: KubeObject, edit: SourceEdit): Promise<SourceLocation> {
  const { values, valuesFrom, chart, targetNamespace, postRenderers } = parseSpec(HelmReleaseSpec, owner);
  requireManaged(owner, targetNamespace ?? owner.metadata.namespace, edit);
  rejectOverrides(owner, postRenderers, edit);
  const inline = findInlineChanges(values, edit);
  if (inline !== undefined) return locateSource(context, owner, prefixChanges(['spec', 'values'], inline));
  // With the default strategy, Flux ignores changes to a chart's files until its version changes.
  if (chart?.spec.reconcileStrategy !== 'Revision' || valuesFrom.length > 0)
    throw cannotEdit(`the values in HelmRelease ${owner.metadata.name} do not set the changed fields`);
  const valueFiles = chart.spec.valuesFiles.map((file) => resolvePath('', file));
  return {
    ...(await locateGitRepository(context, owner, chart.spec.sourceRef)),
    edit: {
      ...edit,
      directory: resolvePath('', chart.spec.chart),
      valueFiles,
      overriddenValues: listValuePaths(values),
    },
  };
}

async function locateGitRepository(
  context: LocateContext,
  owner: KubeObject,
  { kind, name, namespace = owner.metadata.namespace }: z.infer<typeof SourceRef>,
): Promise<Omit<SourceLocation, 'edit'>> {
  if (kind !== 'GitRepository')
    throw cannotEdit(`the source is ${kind} ${name}: add a mapping to the repository that it is built from`);
  const { url, ref } = parseSpec(GitRepositorySpec, await requireObject(context, { kind, namespace, name }));
  if (ref.commit || ref.semver || ref.tag)
    throw cannotEdit(`GitRepository ${name} follows a tag or commit, so a merge would not be deployed`);
  return { url, branch: ref.name ?? ref.branch ?? 'master' };
}
