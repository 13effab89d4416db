import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Repository } from '../../../../contracts/gitops/repository.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { readField } from '../../source-changes.ts';
import {
  ApplicationSpec,
  type ArgoSource,
  FluxSourceSpec,
  getArgoRevision,
  HelmReleaseSpec,
  isRendered,
  KustomizationSpec,
  listArgoSources,
  listArgoValueFiles,
  listOverrideFiles,
  parseSpec,
  type SourceRef,
} from '../objects.ts';
import { toHelmValues, toOverrides } from './argo-options.ts';
import { isExactVersion } from './helm.ts';
import type { Overrides } from './kustomize.ts';
import type { Place, RenderSource } from './source.ts';
import { cannotRender, requirePath } from './tree.ts';

/** Resolves what an owner refers to. */
export interface OwnerContext {
  /** Whether a URL and a revision name the edited branch. Undefined is the default branch. */
  isEdited(url: string, revision: string | undefined): boolean;
  /** Finds a Flux source or a ConfigMap. */
  find(ref: SourceRef): Promise<KubeObject | undefined>;
}

/**
 * Builds the source that an Application, a Flux Kustomization or a HelmRelease renders.
 * It has a `problem` if the owner uses a plugin or a source that cannot be read.
 */
export async function buildOwnerSource(context: OwnerContext, owner: KubeObject): Promise<RenderSource> {
  const label = `${owner.kind} ${owner.metadata.name}`;
  try {
    if (owner.kind === 'Application') return { label, ...buildApplicationSource(context, owner) };
    return {
      label,
      ...(await (owner.kind === 'HelmRelease' ? buildReleaseSource : buildKustomizationSource)(context, owner)),
    };
  } catch (error) {
    return { label, from: { problem: toMendgateError(error).message }, namespace: 'default' };
  }
}

/** Builds the source that a mapping renders. It says nothing about the release, so the caller does. */
export function buildMappingSource(
  mapping: Repository['mappings'][number],
  release: string,
  isUpgrade = false,
): RenderSource {
  const path = fromRoot(mapping.path);
  const valueFiles = (mapping.valueFiles ?? []).map((file) => ({ path: resolveFile(path, file) }));
  const label = `the mapping of ${[mapping.cluster, mapping.namespace, mapping.name ?? []].flat().join('/')}`;
  return {
    label,
    mapping,
    from: { path },
    namespace: mapping.namespace,
    recursive: true,
    helm: { release, isUpgrade, valueFiles },
  };
}

const fromRoot = (path = ''): string => requirePath('', path.replace(/^\/+/, ''));
const resolveFile = (directory: string, file: string): string =>
  file.startsWith('/') ? fromRoot(file) : requirePath(directory, file);
const pick = (fields: object, keys: readonly string[]): Overrides =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => keys.includes(key)));
const sharedOverrides = ['namePrefix', 'nameSuffix', 'patches', 'components', 'images'];

/** A range is replaced by the version that is deployed. */
const pinVersion = (version: string | undefined, ...deployed: unknown[]): string =>
  [version, ...deployed].find((item): item is string => typeof item === 'string' && isExactVersion(item)) ?? '';

type UnlabeledSource = Omit<RenderSource, 'label'>;

function buildApplicationSource({ isEdited }: OwnerContext, owner: KubeObject): UnlabeledSource {
  const spec = parseSpec(ApplicationSpec, owner);
  const sources = listArgoSources(spec);
  const rendered = sources.filter(isRendered);
  const source = rendered.find(({ helm, chart }) => helm ?? chart) ?? rendered[0];
  if (source === undefined || source.plugin !== undefined)
    throw cannotRender(`Application ${owner.metadata.name} uses a plugin`);
  const toPlace = (origin: ArgoSource, path: string): Place => {
    const [url, revision] = [origin.repoURL, getArgoRevision(origin)];
    return isEdited(url, revision) ? { path } : { path, remote: { url, revision } };
  };
  const { repoURL, chart, helm, kustomize } = source;
  const directory = fromRoot(source.path);
  const valueFiles = listArgoValueFiles(source, sources).map(({ origin, file }) =>
    toPlace(origin, resolveFile(directory, file)),
  );
  const synced = spec.sources.length > 0 ? ['revisions', String(sources.indexOf(source))] : ['revision'];
  const version = pinVersion(source.targetRevision, readField(owner, ['status', 'sync', ...synced]));
  const repository = repoURL.includes('://') ? repoURL : `oci://${repoURL}`;
  return {
    from: chart === undefined ? toPlace(source, directory) : { repository, name: chart, version },
    namespace: spec.destination.namespace ?? 'default',
    recursive: source.directory?.recurse === true,
    overrides: toOverrides(kustomize),
    overrideFiles: chart === undefined ? listOverrideFiles(owner).map((name) => requirePath(directory, name)) : [],
    helm: {
      release: helm?.releaseName ?? owner.metadata.name,
      valueFiles,
      skipsMissingFiles: helm?.ignoreMissingValueFiles === true,
      ...toHelmValues(helm),
    },
    gaps: [
      ...(rendered.length > 1 ? [`Application ${owner.metadata.name} renders several sources`] : []),
      ...(helm?.fileParameters.length ? [`Application ${owner.metadata.name} has file parameters`] : []),
    ],
  };
}

async function requireSource({ find }: OwnerContext, owner: KubeObject, ref: SourceRef) {
  const found = await find({ ...ref, namespace: ref.namespace ?? owner.metadata.namespace });
  if (found === undefined) throw cannotRender(`the address of ${ref.kind} ${ref.name} is unknown`);
  return parseSpec(FluxSourceSpec, found);
}

/** Returns a function that places a path in the repository of a Flux source. */
async function openGitSource(
  context: OwnerContext,
  owner: KubeObject,
  source: SourceRef,
): Promise<(path?: string) => Place> {
  if (source.kind !== 'GitRepository') throw cannotRender(`the source is ${source.kind} ${source.name}`);
  const { url, ref } = await requireSource(context, owner, source);
  const revision = ref.commit ?? ref.name ?? ref.semver ?? ref.tag ?? ref.branch;
  return (path) => ({ path: fromRoot(path), ...(!context.isEdited(url, revision) && { remote: { url, revision } }) });
}

async function buildKustomizationSource(context: OwnerContext, owner: KubeObject): Promise<UnlabeledSource> {
  const { sourceRef, path, targetNamespace, ...fields } = parseSpec(KustomizationSpec, owner);
  return {
    from: (await openGitSource(context, owner, sourceRef))(path),
    namespace: targetNamespace ?? 'default',
    recursive: true,
    overrides: { ...pick(fields, sharedOverrides), ...(targetNamespace && { namespace: targetNamespace }) },
  };
}

async function buildReleaseSource(context: OwnerContext, owner: KubeObject): Promise<UnlabeledSource> {
  const { name, namespace = 'default' } = owner.metadata;
  const spec = parseSpec(HelmReleaseSpec, owner);
  const values: string[] = [];
  const parameters = [];
  const gaps = spec.postRenderers.length > 1 ? [`HelmRelease ${name} has several post-renderers`] : [];
  for (const { kind, name: from, valuesKey = 'values.yaml', targetPath } of spec.valuesFrom) {
    const object = kind === 'ConfigMap' ? await context.find({ kind, name: from, namespace }) : undefined;
    const value = readField(object, ['data', valuesKey]);
    if (typeof value !== 'string') gaps.push(`the values in ${kind} ${from} cannot be read`);
    else if (targetPath === undefined) values.push(value);
    else parameters.push({ name: targetPath, value });
  }
  const { from, valueFiles } = await findReleaseChart(context, owner, spec);
  const release = spec.releaseName ?? (spec.targetNamespace ? `${spec.targetNamespace}-${name}` : name);
  return {
    from,
    namespace: spec.targetNamespace ?? namespace,
    overrides: spec.postRenderers[0]?.kustomize ?? {},
    helm: { release, isUpgrade: true, valueFiles, values: [...values, JSON.stringify(spec.values ?? {})], parameters },
    gaps,
  };
}

async function findReleaseChart(
  context: OwnerContext,
  owner: KubeObject,
  { chart, chartRef }: HelmReleaseSpec,
): Promise<{ from: RenderSource['from']; valueFiles: Place[] }> {
  const deployed = [['history', '0', 'chartVersion'], ['lastAppliedRevision']].map((path) =>
    readField(owner, ['status', ...path]),
  );
  if (chartRef !== undefined) {
    const { url, ref } = await requireSource(context, owner, chartRef);
    const end = url.lastIndexOf('/');
    // Flux appends the digest of an OCI artifact to the chart's version.
    const version = pinVersion(ref.tag, ...deployed.map((item) => String(item).split('+')[0]));
    return { from: { repository: url.slice(0, end), name: url.slice(end + 1), version }, valueFiles: [] };
  }
  if (chart === undefined) throw cannotRender(`HelmRelease ${owner.metadata.name} has no chart`);
  const { chart: name, version, sourceRef, valuesFiles } = chart.spec;
  if (sourceRef.kind !== 'HelmRepository') {
    const place = await openGitSource(context, owner, sourceRef);
    return { from: place(name), valueFiles: valuesFiles.map(place) };
  }
  if (valuesFiles.length > 0) throw cannotRender(`HelmRelease ${owner.metadata.name} uses values files of its chart`);
  const { url } = await requireSource(context, owner, sourceRef);
  return { from: { repository: url, name, version: pinVersion(version, ...deployed) }, valueFiles: [] };
}
