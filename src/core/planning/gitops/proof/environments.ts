import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Repository } from '../../../../contracts/gitops/repository.ts';
import { type GitOpsKind, gitOpsKinds } from '../../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import type { FileTree } from '../../../platform/ports/git.ts';
import { readField } from '../../source-changes.ts';
import {
  ApplicationSpec,
  type ArgoSource,
  getArgoRevision,
  HelmReleaseSpec,
  isGitOpsVersion,
  isOwner,
  KustomizationSpec,
  listArgoSources,
  listArgoValueFiles,
} from '../objects.ts';
import { parseYaml } from '../sources/yaml.ts';
import { isDefinition, listItems, parseObjects, readObject } from './documents.ts';
import { findKustomization } from './kustomize.ts';
import { buildMappingSource, buildOwnerSource, type OwnerContext } from './owners.ts';
import { attempt, isChart, isValuesFile, listInputs, listReferences, renderSource, splitDocuments } from './render.ts';
import type { RenderSource } from './source.ts';
import { cannotRender, findPath, getDirectory, isWithin, listFiles, type RenderContext, readText } from './tree.ts';

/** Bounds the parsing of one repository. */
const maxScannedBytes = 4 * 1024 * 1024;
const gitOpsKind = /\bkind"? *: *["']?(?:Application(?:Set)?|HelmRelease|Kustomization|(?:Git|Helm|OCI)Repository)\b/m;

/** An Argo CD or Flux object in the repository. */
export interface Declared {
  file: string;
  object: KubeObject;
}

/** The Argo CD or Flux objects in one of the tenant's other clusters. */
export interface ClusterObjects {
  cluster: string;
  objects: KubeObject[];
}

/** What the search for other environments needs. */
export interface RepositoryInventory {
  renderer: RenderContext;
  tree: FileTree;
  declared: readonly Declared[];
  /** The cluster's Applications, except those that deploy the changed object. */
  applications: readonly KubeObject[];
  otherClusters: readonly ClusterObjects[];
  owners: OwnerContext;
  mappings: Repository['mappings'];
}

/** Lists the Argo CD and Flux objects that are written out in the repository. */
export function listDeclared(tree: FileTree): Declared[] {
  let bytes = 0;
  return listFiles(tree, '')
    .filter((file) => /\.(?:ya?ml|json)$/.test(file))
    .flatMap((file) =>
      splitDocuments(readText(tree, file))
        .filter((text) => gitOpsKind.test(text) && !isDefinition(text))
        .flatMap((text) => {
          bytes += text.length;
          if (bytes > maxScannedBytes)
            throw cannotRender('the repository is too large to search for other environments');
          return attempt(() => parseYaml(text, file))
            .flatMap(listItems)
            .flatMap((content) => {
              const object = readObject(content);
              return object && isGitOpsVersion(object.apiVersion) ? [{ file, object }] : [];
            });
        }),
    );
}

/**
 * Lists the Applications in the cluster other than an object's owners. Generated ones are not in Git, so only the
 * cluster shows which files they render.
 */
export async function listOtherApplications(
  cluster: Pick<Cluster, 'listByType'>,
  owners: readonly KubeObject[],
): Promise<KubeObject[]> {
  const own = owners.filter(({ kind }) => kind === 'Application');
  if (own.length === 0) return [];
  const { group, versions, plural } = gitOpsKinds.Application;
  const type = { kind: 'Application', group, version: versions[0], plural, namespaced: true };
  return ((await cluster.listByType?.(type, {})) ?? []).filter(({ metadata: { name, namespace } }) =>
    own.every(({ metadata }) => metadata.name !== name || metadata.namespace !== namespace),
  );
}

/**
 * Lists what may deploy the same files in other clusters. For a mapping it lists nothing, because the object's own
 * Application may be in any of them.
 */
export async function listOtherClusters(
  search: ((kinds: GitOpsKind[]) => Promise<ClusterObjects[]>) | undefined,
  owners: readonly KubeObject[],
): Promise<ClusterObjects[]> {
  if (search === undefined || owners.length === 0) return [];
  const found = await search(['Application', 'Kustomization', 'HelmRelease', 'GitRepository']);
  // One cluster can be connected under two names.
  const isOwn = ({ metadata: { uid } }: KubeObject) => uid && owners.some(({ metadata }) => metadata.uid === uid);
  return found.filter(({ objects }) => !objects.some(isOwn));
}

const getDirectoryOf = ({ from }: RenderSource): string | undefined => ('path' in from ? from.path : undefined);
const identify = (source: RenderSource): string =>
  JSON.stringify([getDirectoryOf(source), source.helm?.valueFiles.map(({ path }) => path) ?? []]);

/**
 * Lists the other sources in a repository that read an edited file: Argo CD and Flux objects in Git, Applications in
 * the cluster, their counterparts in other clusters, mappings, kustomizations that nothing includes, and a chart with each of its other values files.
 *
 * @param own - The sources through which the changed object is deployed.
 * @returns `gaps` says where another environment may exist that cannot be rendered.
 */
export async function listOtherSources(
  inventory: RepositoryInventory,
  own: readonly RenderSource[],
  edited: readonly string[],
): Promise<{ sources: RenderSource[]; gaps: string[] }> {
  const { tree } = inventory;
  const ownInputs = own.map((source) => listInputs(tree, source));
  // A plugin or Jsonnet can read any file in its directory.
  const unfollowed = edited.filter((path) => !ownInputs.some((inputs) => inputs.has(path)));
  const reads = (source: RenderSource, files = edited) => {
    const [inputs, { from }] = [listInputs(tree, source), source];
    const contains = (path: string) => 'path' in from && !from.remote && isWithin(path, from.path);
    return files.some((path) => inputs.has(path) || (unfollowed.includes(path) && contains(path)));
  };
  const generated = await listGenerated(inventory);
  const roots = listRootKustomizations(tree);
  const inGit = await Promise.all(
    [...inventory.declared, ...generated.declared]
      .filter(({ object }) => isOwner(object))
      .map(({ object, file }) => resolveOwner(inventory, object, file)),
  );
  const inCluster = [
    ...(await Promise.all(inventory.applications.map((object) => resolveOwner(inventory, object, 'the cluster')))),
    ...(await Promise.all(inventory.otherClusters.map((other) => resolveForeignOwners(inventory, other)))).flat(),
  ];
  const isReader = ({ object, source }: Owner) =>
    'problem' in source.from ? mayRead(inventory, object, edited) : reads(source);
  // The Applications from the cluster already exclude the object's owners.
  const ownDeclarations = findDeclarations(
    own,
    inGit.filter(({ source }) => 'problem' in source.from || reads(source)),
  );
  const declared = inGit.filter((owner) => !ownDeclarations.includes(owner) && isReader(owner));
  // An Application is often both in Git and in the cluster. Equal sources are rendered once.
  const readers = [...declared, ...inCluster.filter(isReader)]
    .filter(
      ({ source }, index, all) =>
        !all.slice(0, index).some((item) => isJsonEqual({ ...item.source, label: '' }, { ...source, label: '' })),
    )
    .map(({ source, place }) => ({ ...source, label: `${source.label} in ${place}` }));
  const known = [...own, ...[...inGit, ...inCluster].map(({ source }) => source)];
  const mapped = inventory.mappings
    .map((mapping) => buildMappingSource(mapping, 'release'))
    .filter((source) => reads(source));
  const isOwn = await Promise.all(mapped.map((source) => isOwnMapping(inventory, own, source)));
  const implied = [
    ...mapped.filter((_, index) => !isOwn[index]),
    ...roots.filter((root) => !ownInputs.some((inputs) => inputs.has(getDirectoryOf(root) ?? ''))),
    ...own.flatMap((source) => listSiblingReleases(tree, source, known)),
  ];
  return {
    sources: [...readers.filter(({ from }) => !('problem' in from)), ...implied.filter((source) => reads(source))],
    gaps: [
      ...listHiddenUses(inventory, edited),
      ...generated.gaps,
      ...readers.flatMap(({ label, from }) =>
        'problem' in from ? `${label} may read an edited file and cannot be rendered (${from.problem})` : [],
      ),
      ...ownDeclarations
        .filter(({ source, place }) => reads(source) && roots.filter((root) => reads(root, [place])).length > 1)
        .map(({ source }) => `several kustomizations deploy ${source.label}`),
    ],
  };
}

/** An Application, Kustomization or HelmRelease, with what it renders. */
interface Owner {
  object: KubeObject;
  /** The file that declares it, or the cluster that has it. */
  place: string;
  source: RenderSource;
}

async function resolveOwner({ owners }: RepositoryInventory, object: KubeObject, place: string): Promise<Owner> {
  return { object, place, source: await buildOwnerSource(owners, object) };
}

/** Another cluster has its own Flux sources. An owner whose source is not in Git cannot read the edited files. */
async function resolveForeignOwners({ owners }: RepositoryInventory, { cluster, objects }: ClusterObjects) {
  const find: OwnerContext['find'] = async ({ kind, name, namespace }) =>
    objects.find(
      ({ metadata, ...item }) => item.kind === kind && metadata.name === name && metadata.namespace === namespace,
    );
  const resolved = await Promise.all(
    objects.filter(isOwner).map(async (object): Promise<Owner> => {
      return { object, place: `cluster ${cluster}`, source: await buildOwnerSource({ ...owners, find }, object) };
    }),
  );
  return resolved.filter(({ object, source }) => object.kind === 'Application' || !('problem' in source.from));
}

/** Finds the first declaration of each source. A second one is for another cluster. */
function findDeclarations(sources: readonly RenderSource[], owners: readonly Owner[]): Owner[] {
  const isSame = (a: RenderSource, b: RenderSource) =>
    'problem' in a.from === 'problem' in b.from &&
    identify(a) === identify(b) &&
    (a.label === b.label || a.mapping !== undefined);
  return sources.flatMap((source) => owners.find((owner) => isSame(source, owner.source)) ?? []);
}

/** Whether an owner whose source cannot be built names a path that leads to an edited file. */
function mayRead({ tree, owners }: RepositoryInventory, owner: KubeObject, edited: readonly string[]): boolean {
  return listNamedPaths(owners, owner).some((named) => {
    const path = findPath('', named.replace(/^\/+/, ''));
    if (path === undefined) return false;
    const inputs = listInputs(tree, { label: '', from: { path }, namespace: '', recursive: true });
    return edited.some((file) => inputs.has(file) || (owner.kind === 'Application' && isWithin(file, path)));
  });
}

/** Lists the directories and values files that an owner may read in the edited repository, relative to its root. */
function listNamedPaths({ isEdited }: OwnerContext, { kind, spec }: KubeObject): string[] {
  if (kind === 'HelmRelease') {
    const chart = HelmReleaseSpec.safeParse(spec).data?.chart?.spec;
    return chart?.sourceRef.kind === 'GitRepository' ? [chart.chart, ...chart.valuesFiles] : [];
  }
  if (kind === 'Kustomization') {
    const { sourceRef, path = '', components = [] } = KustomizationSpec.safeParse(spec).data ?? {};
    // The root of an artifact says nothing about the directory that it was built from.
    if (sourceRef?.kind !== 'GitRepository' && findPath('', path) === '') return [];
    return [path, ...components.map((component) => `${path}/${component}`)];
  }
  const sources = listArgoSources(ApplicationSpec.safeParse(spec).data ?? {});
  const isHere = (source: ArgoSource) => isEdited(source.repoURL, getArgoRevision(source));
  return sources.flatMap((source) => [
    ...(source.path !== undefined && isHere(source) ? [source.path] : []),
    ...listArgoValueFiles(source, sources)
      .filter(({ origin }) => isHere(origin))
      .map(({ file }) => (file.startsWith('/') ? file : `${source.path}/${file}`)),
  ]);
}

/** Mappings by name can share a source. A chart may then be one release with both objects, or a release for each. */
async function isOwnMapping(
  { renderer, tree }: RepositoryInventory,
  own: readonly RenderSource[],
  other: RenderSource,
): Promise<boolean> {
  if (own.some(({ mapping }) => mapping === other.mapping)) return true;
  const same = own.find(
    (source) =>
      source.mapping?.cluster === other.mapping?.cluster &&
      source.namespace === other.namespace &&
      identify(source) === identify(other),
  );
  if (same === undefined) return false;
  if (!isChart(tree, getDirectoryOf(same) ?? '')) return true;
  const objects = await renderSource(renderer, tree, same).then(parseObjects, () => []);
  return objects.some(({ metadata }) => metadata.name === other.mapping?.name);
}

function listRootKustomizations(tree: FileTree): RenderSource[] {
  const files = listFiles(tree, '').filter((path) => findKustomization(tree, getDirectory(path)) === path);
  const included = new Set(files.flatMap((file) => listReferences(tree, file)));
  return files
    .filter((file) => !included.has(getDirectory(file)) && !/^kind: *Component/m.test(readText(tree, file)))
    .map((file) => ({ label: file, isAssumed: true, from: { path: getDirectory(file) }, namespace: 'default' }));
}

/** A values file that no known release uses is taken to be an environment that is deployed from elsewhere. */
function listSiblingReleases(tree: FileTree, source: RenderSource, known: readonly RenderSource[]): RenderSource[] {
  const chart = getDirectoryOf(source);
  const { helm } = source;
  if (helm === undefined || chart === undefined || !tree.files.has(findPath(chart, 'Chart.yaml') ?? '')) return [];
  const used = new Set(known.flatMap((item) => item.helm?.valueFiles.map(({ path }) => path) ?? []));
  // With several files, all but the last are assumed to be common to the environments.
  const common = helm.valueFiles.slice(0, -1);
  return listEnvironmentFiles(tree, chart)
    .filter((path) => !used.has(path))
    .map((path) => ({
      ...source,
      label: path,
      // Only the first override file is common to all Applications.
      overrideFiles: source.overrideFiles?.slice(0, 1) ?? [],
      helm: { release: helm.release, isUpgrade: helm.isUpgrade, valueFiles: [...common, { path }] },
    }));
}

/** Lists the files of a chart that may hold an environment's values, whatever their names. */
function listEnvironmentFiles(tree: FileTree, chart: string): string[] {
  const loaders = listFiles(tree, findPath(chart, 'templates') ?? '')
    .flatMap((file) => readText(tree, file).split('\n'))
    .filter((line) => line.includes('.Files'));
  return listFiles(tree, chart).filter((path) => {
    const relative = path.slice(chart ? chart.length + 1 : 0);
    const isLoaded = loaders.some((line) => line.includes(`"${relative.replace(/\/.*/, '/')}`));
    return isValuesFile(path, chart) || (!isLoaded && mayHoldValues(relative) && !isManifest(readText(tree, path)));
  });
}

/** Whether a file may hold the values of an environment, judged by its path inside a chart. */
const mayHoldValues = (path: string): boolean =>
  /\.ya?ml$/.test(path) &&
  !/^(?:\.|(?:Chart|values|requirements|helmfile|kustomization|artifacthub-\w+)\.ya?ml$|(?:templates|charts|crds|ci|tests)\/)/.test(
    path,
  );

const isManifest = (text: string): boolean => /^apiVersion:/m.test(text) && /^kind:/m.test(text);

/** Renders the charts whose templates are Applications, with each of their values files. */
async function listGenerated({
  tree,
  renderer,
}: RepositoryInventory): Promise<{ declared: Declared[]; gaps: string[] }> {
  const charts = listFiles(tree, '')
    .filter((file) => /(?:^|\/)templates\//.test(file) && /^kind: *Application\s*$/m.test(readText(tree, file)))
    .map((file) => file.replace(/(?:^|\/)templates\/.*/, ''))
    .filter((chart) => tree.files.has(findPath(chart, 'Chart.yaml') ?? ''));
  const gaps: string[] = [];
  const generated = new Map<string, Declared>();
  for (const chart of new Set(charts)) {
    const variants = listEnvironmentFiles(tree, chart);
    for (const valueFiles of variants.length > 0 ? variants.map((path) => [{ path }]) : [[]]) {
      const source = {
        label: chart,
        from: { path: chart },
        namespace: 'default',
        helm: { release: 'apps', valueFiles },
      };
      try {
        for (const object of parseObjects(await renderSource(renderer, tree, source)))
          generated.set(JSON.stringify(object), { file: chart, object });
      } catch (error) {
        gaps.push(`the Applications in ${chart} cannot be listed (${toMendgateError(error).message})`);
      }
    }
  }
  return { declared: [...generated.values()], gaps };
}

/** Finds uses of the edited files that cannot be rendered. */
function listHiddenUses({ tree, declared }: RepositoryInventory, edited: readonly string[]): string[] {
  const links = [...tree.links].filter(([link, target]) => {
    const path = findPath(getDirectory(link), target);
    return path !== undefined && edited.some((file) => isWithin(file, path));
  });
  const attributes = listFiles(tree, '').filter(
    (file) => file.endsWith('.gitattributes') && /\bexport-(?:ignore|subst)/.test(readText(tree, file)),
  );
  const sets = declared.filter(({ object }) => object.kind === 'ApplicationSet' && maySharePath(tree, object, edited));
  return [
    ...links.map(([link]) => `${link} links to an edited file`),
    ...attributes.map((file) => `${file} changes the archive of the repository`),
    ...sets.map(({ object }) => `ApplicationSet ${object.metadata.name} may use the file for other Applications`),
  ];
}

const variable = /\{\{[^{}]*\}\}/g;

const listVariables = (text: string): string[] =>
  (text.match(variable) ?? []).map((name) => name.replace(/[{}\s]/g, '').replace(/^\./, ''));

/** Whether the template of an ApplicationSet reads an edited file through a path that several Applications can share. */
function maySharePath(tree: FileTree, set: KubeObject, edited: readonly string[]): boolean {
  const spec = ApplicationSpec.safeParse(readField(set, ['spec', 'template', 'spec'])).data;
  if (spec === undefined) return false;
  // Applications have different names, so a path that determines the name belongs to one of them.
  const naming = listVariables(String(readField(set, ['spec', 'template', 'metadata', 'name'])));
  const isShared = (path: string) => {
    const known = listVariables(path);
    const hasDirectory = known.includes('path') || known.includes('path.path');
    const isKnown = (name: string) =>
      known.includes(name) || (hasDirectory && /^(?:index\.)?path(?:$|\[|\.(?:path|basename|segments))/.test(name));
    return naming.length === 0 || !naming.every(isKnown);
  };
  const matches = (pattern: string, path: string) => {
    const [start = '', ...rest] = pattern.split(variable);
    return rest.length === 0 ? path === start : path.startsWith(start) && rest.every((part) => path.includes(part));
  };
  return listArgoSources(spec).some(({ path, helm }) => {
    const resolve = (file: string) =>
      findPath(/^[$/]/.test(file) ? '' : (path ?? ''), file.replace(/^(?:\$\w+)?\//, ''));
    const files = (helm?.valueFiles ?? []).map((file) => resolve(file) ?? file.replace(/^(?:\.\.\/)+/, '{{path}}'));
    if (files.some((file) => isShared(file) && edited.some((item) => matches(file, item)))) return true;
    const directory = path === undefined ? undefined : findPath('', path);
    if (directory === undefined || !isShared(directory)) return false;
    if (directory.includes('{{'))
      return edited.some((file) => matches(directory, file) && !files.some((item) => matches(item, file)));
    const inputs = listInputs(tree, { label: '', from: { path: directory }, namespace: '', recursive: true });
    return edited.some((file) => inputs.has(file));
  });
}
