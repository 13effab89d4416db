import { toMendgateError } from '../../../../contracts/common/errors.ts';
import { removeCopies } from '../../../../contracts/common/json.ts';
import type { Repository } from '../../../../contracts/gitops/repository.ts';
import type { FieldPath, GitOpsKind, RenderedEffect, SourceChange } from '../../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { findDeployer } from '../../../evidence/cluster/deployer.ts';
import { findResourceManager } from '../../../evidence/cluster/resource-manager.ts';
import { listConfigMapNames } from '../../../evidence/history/health.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import type { Cluster } from '../../../platform/ports/cluster.ts';
import type { FileTree } from '../../../platform/ports/git.ts';
import { isChecksum, isVersionLabel } from '../../generated-fields.ts';
import { isSourceOf, readField, withField } from '../../source-changes.ts';
import { isOwner, listReferenced } from '../objects.ts';
import type { FileEdit } from '../sources/checkout.ts';
import {
  type ChangedObject,
  describeDifference,
  keepGeneratedNames,
  listDeviations,
  listDifferences,
  type Renderings,
} from './compare.ts';
import { isDefinition, parseObjects } from './documents.ts';
import { listSideEffects } from './effects.ts';
import {
  type ClusterObjects,
  type Declared,
  listDeclared,
  listOtherApplications,
  listOtherClusters,
  listOtherSources,
  type RepositoryInventory,
} from './environments.ts';
import { buildMappingSource, buildOwnerSource, type OwnerContext } from './owners.ts';
import { listInputs, renderSource } from './render.ts';
import type { RenderSource } from './source.ts';
import { cannotRender, memoize, type RenderContext, readText, withFiles } from './tree.ts';

const maxOwners = 3;
const maxOtherSources = 12;
/** The fields of an owner that an edit may change. The effect of any other is not in what is rendered. */
const renderedField =
  /^spec\.(?:values|valuesFrom|postRenderers|patches|images|components|chart\.spec\.version|source\.(?:helm|kustomize))\b/;

/**
 * The result of rendering an edit. `effects` is what the rendering shows besides the planned fields. `mayBeShared`
 * is false only if it is known that no other environment reads the edited files.
 */
export type Proof =
  | { status: 'proven'; effects: RenderedEffect[] }
  | Disproof
  | { status: 'unproven'; reason: string; effects: RenderedEffect[]; mayBeShared: boolean };

interface Disproof {
  status: 'disproved';
  reason: string;
}

/** The repository and the cluster in which an edit is proven. */
export interface ProofContext {
  renderer: RenderContext;
  tree: FileTree;
  isEdited: OwnerContext['isEdited'];
  cluster: Pick<Cluster, 'findGitOpsObjects' | 'listByType'>;
  clusterName: string;
  /** Lists the objects of some kinds in the tenant's other clusters. */
  searchOtherClusters?: (kinds: GitOpsKind[]) => Promise<ClusterObjects[]>;
  /** The mappings to the edited branch. */
  mappings: Repository['mappings'];
}

/** One source on the way from Git to the changed object. */
interface Level {
  /** The live object that the source deploys: the changed one, or the owner of the level below. */
  deploys: KubeObject;
  /** Absent for a mapping. */
  owner?: KubeObject;
  source: RenderSource;
}

/** An object and its planned changes. A deleted one has its last manifest, and one change whose path is empty. */
export interface Subject {
  live: KubeObject;
  planned: readonly SourceChange[];
}

/** Proves edits for the planned changes of one pull request. */
export interface Prover {
  tree: FileTree;
  /**
   * Lists the files that the objects are rendered from, without or with some edits, nearest first.
   *
   * @throws MendgateError if its source cannot be rendered.
   */
  listInputs(edits?: readonly FileEdit[]): Promise<string[]>;
  /** @throws MendgateError if the repository cannot be searched for other environments. */
  prove(files: readonly FileEdit[]): Promise<Proof>;
}

/**
 * Finds how live objects are rendered. An edit is proven if it makes all planned changes, and no other environment
 * renders differently.
 *
 * @throws MendgateError if the object's owner is unknown, or the repository or the cluster cannot be searched.
 */
export async function openProver(context: ProofContext, objects: readonly Subject[]): Promise<Prover> {
  const { tree, renderer, cluster } = context;
  const declared = listDeclared(tree);
  const owners = createOwnerContext(context, declared);
  const subjects = await Promise.all(
    objects.map(async (item) => ({ ...item, levels: await listLevels(context, owners, item.live) })),
  );
  const levels = subjects.flatMap((subject) => subject.levels);
  const ownOwners = levels.flatMap(({ owner }) => owner ?? []);
  const applications = await listOtherApplications(cluster, ownOwners);
  const otherClusters = await listOtherClusters(context.searchOtherClusters, ownOwners);
  const renderOriginal = memoize((source: RenderSource) => renderSource(renderer, tree, source));
  const setup = { ...context, declared, applications, otherClusters, owners, levels, subjects, renderOriginal };
  return {
    tree,
    async listInputs(edits = []) {
      for (const { source } of levels.slice(0, 1)) await renderOriginal(source);
      const edited = withFiles(tree, edits);
      const inputs = new Set(levels.flatMap(({ source }) => [...listAllInputs(tree, edited, source)]));
      return [...inputs].filter((path) => tree.files.has(path) || edited.files.has(path));
    },
    prove: (files) => proveEdit(setup, files),
  };
}

const listAllInputs = (tree: FileTree, edited: FileTree, source: RenderSource): Set<string> =>
  new Set([...listInputs(tree, source), ...listInputs(edited, source)]);

function createOwnerContext({ cluster, isEdited }: ProofContext, declared: readonly Declared[]): OwnerContext {
  const findRepositories = memoize(
    async (name: string) => (await cluster.findGitOpsObjects?.('GitRepository', name)) ?? [],
  );
  return {
    isEdited,
    async find({ kind, name, namespace }) {
      // The reader may not list Helm and OCI repositories, so they are taken from Git.
      const inCluster = kind === 'GitRepository' ? await findRepositories(name) : [];
      const inGit = declared
        .map(({ object }) => object)
        .filter((item) => item.kind === kind && item.metadata.name === name);
      const [first, ...others] = (inCluster.length > 0 ? inCluster : inGit).filter(
        ({ metadata }) => namespace === undefined || (metadata.namespace ?? namespace) === namespace,
      );
      return others.every(({ spec }) => isJsonEqual(spec, first?.spec)) ? first : undefined;
    },
  };
}

async function listLevels(context: ProofContext, owners: OwnerContext, live: KubeObject): Promise<Level[]> {
  const levels: Level[] = [];
  for (let deploys: KubeObject | undefined = live; deploys !== undefined && levels.length < maxOwners;) {
    const level: Level | undefined = await findLevel(context, owners, deploys).catch((error) => {
      if (levels.length === 0) throw error;
      return undefined;
    });
    // A root Application or Kustomization manages itself.
    if (level === undefined || levels.some(({ source }) => isJsonEqual(source, level.source))) break;
    if (levels.length > 0 && 'problem' in level.source.from) break;
    levels.push(level);
    deploys = level.owner;
  }
  return levels;
}

async function findLevel(context: ProofContext, owners: OwnerContext, deploys: KubeObject): Promise<Level> {
  const { name, namespace, labels, annotations } = deploys.metadata;
  const mappings = context.mappings.filter(
    (item) => item.cluster === context.clusterName && item.namespace === namespace,
  );
  const mapping = mappings.find((item) => item.name === name) ?? mappings.find((item) => item.name === undefined);
  const release = annotations?.['meta.helm.sh/release-name'] ?? labels?.['app.kubernetes.io/instance'] ?? name;
  const ref = findResourceManager(deploys)?.definedBy;
  if (mapping !== undefined)
    return {
      deploys,
      source: buildMappingSource(
        mapping,
        release,
        ref?.kind === 'HelmRelease' || findDeployer(deploys)?.tool === 'helm',
      ),
    };
  const [owner, other] = ref ? await listReferenced(context.cluster, ref) : [];
  if (owner === undefined || other !== undefined)
    throw cannotRender(`the source of ${deploys.kind} ${name} is unknown`);
  return { deploys, owner, source: await buildOwnerSource(owners, owner) };
}

interface Setup extends ProofContext, RepositoryInventory {
  subjects: readonly (Subject & { levels: readonly Level[] })[];
  /** The levels of all subjects. */
  levels: readonly Level[];
  /** Renders a source without the edit, once for all candidates. */
  renderOriginal(source: RenderSource): Promise<string[]>;
}

/** An edit that is being proven. */
interface Trial {
  edited: FileTree;
  paths: readonly string[];
  /** Renders a source once for all subjects. */
  render(from: RenderSource, to: RenderSource): Promise<Renderings | Disproof>;
}

/** What a check found about an edit that it does not disprove. */
interface Findings {
  differences: ChangedObject[];
  effects: RenderedEffect[];
  /** Why the check is incomplete. With any, the edit is not proven. */
  gaps: string[];
}

/** The result of every check. A check throws only if it cannot be made, which `proveEdit` reports as a gap. */
type Outcome = Findings | Disproof;

const disprove = (effect: string): Disproof => ({ status: 'disproved', reason: `it ${effect}` });
const isDisproof = (result: object): result is Disproof => 'status' in result;
const collectFindings = (...parts: Partial<Findings>[]): Findings => ({
  differences: parts.flatMap(({ differences = [] }) => differences),
  effects: parts.flatMap(({ effects = [] }) => effects),
  gaps: parts.flatMap(({ gaps = [] }) => gaps),
});

/** Renders without and with the edit. The order lets the third rendering show any change of the time. */
async function renderBoth(
  { renderer, tree, renderOriginal, subjects }: Setup,
  edited: FileTree,
  from: RenderSource,
  to = from,
): Promise<Renderings | Disproof> {
  const before = await renderOriginal(from);
  const after = await renderSource(renderer, edited, to).catch((error) =>
    disprove(`breaks ${from.label} (${toMendgateError(error).message})`),
  );
  if (!isDisproof(after) && isJsonEqual(before, after)) return { before, after, again: before };
  // This also fails if the rendering with the edit failed only because the time is up.
  const again = await renderSource(renderer, tree, from);
  const names = subjects.flatMap(({ live }) => (live.kind === 'ConfigMap' ? live.metadata.name : []));
  return isDisproof(after) ? after : { before, after: keepGeneratedNames(before, after, names), again };
}

async function proveEdit(setup: Setup, files: readonly FileEdit[]): Promise<Proof> {
  const { tree, levels } = setup;
  const paths = files.map(({ path }) => path);
  const stale = files.find(({ path, before, operation }) =>
    operation === 'create' ? tree.files.has(path) : readText(tree, path) !== before.replace(/^\uFEFF/, ''),
  );
  if (stale) throw cannotRender(`${stale.path} differs in the archive of the repository`);
  const edited = withFiles(tree, files);
  const render = memoize((from: RenderSource, to: RenderSource) => renderBoth(setup, edited, from, to));
  let own = collectFindings();
  for (const subject of setup.subjects) {
    // Another environment can disprove an edit even if the object's own source cannot be rendered.
    const outcome = await checkOwnSources(setup, subject, { edited, paths, render }).catch((error) =>
      collectFindings({ gaps: [toMendgateError(error).message] }),
    );
    if (isDisproof(outcome)) return outcome;
    // Objects of one source find the same effects.
    const effects = outcome.effects.filter((effect) => !own.effects.some((other) => isJsonEqual(effect, other)));
    own = collectFindings(own, { ...outcome, effects });
  }

  const sources = removeCopies(levels.map(({ source }) => source));
  // The readers of a new file are found only in a tree that has it.
  const created = files.filter(({ operation }) => operation === 'create');
  const others = await listOtherSources({ ...setup, tree: withFiles(tree, created) }, sources, paths);
  const excess =
    others.sources.length > maxOtherSources ? [`more than ${maxOtherSources} other sources read the edited files`] : [];
  let findings = collectFindings(own, { gaps: [...others.gaps, ...excess] });
  for (const source of others.sources.slice(0, maxOtherSources)) {
    const outcome = await checkOtherSource(setup, edited, source, own).catch((error) =>
      collectFindings({
        gaps: [`${source.label} reads an edited file and cannot be rendered (${toMendgateError(error).message})`],
      }),
    );
    if (isDisproof(outcome)) return outcome;
    // Only the first gap is reported, and a source that is known to change matters most.
    findings = outcome.differences.length > 0 ? collectFindings(outcome, findings) : collectFindings(findings, outcome);
  }
  const { effects, gaps } = findings;
  if (gaps[0] === undefined) return { status: 'proven', effects };
  return { status: 'unproven', reason: gaps[0], effects, mayBeShared: others.sources.length + others.gaps.length > 0 };
}

/** Checks that a source that does not deploy the object renders the same with the edit. */
async function checkOtherSource(setup: Setup, edited: FileTree, source: RenderSource, own: Findings): Promise<Outcome> {
  const renderings = await renderBoth(setup, edited, source);
  if (isDisproof(renderings)) return renderings;
  const differences = listDifferences(renderings).filter((item) => !isOutsideMapping(setup, source, item));
  if (differences.length === 0) return collectFindings({ gaps: source.gaps ?? [] });
  // A kustomization that only collects the object's own directory may or may not be deployed.
  const inputs = listInputs(setup.tree, source);
  const isCollection =
    source.isAssumed && setup.levels.some(({ source: { from } }) => 'path' in from && inputs.has(from.path));
  const foreign = differences.find(
    ({ after }) => !isCollection || !own.differences.some((item) => isJsonEqual(item.after, after)),
  );
  if (foreign) return disprove(`also ${describeDifference(foreign)} for ${source.label}`);
  return collectFindings({
    differences,
    gaps: [`it also changes what ${source.label} renders, which may be another environment`],
  });
}

/** One directory can hold the manifests of several namespaces of a cluster, each with its own mapping. */
const isOutsideMapping = (
  { clusterName }: Setup,
  { mapping }: RenderSource,
  { before, after }: ChangedObject,
): boolean =>
  mapping?.cluster === clusterName &&
  ((after ?? before)?.metadata.namespace ?? mapping.namespace) !== mapping.namespace;

/**
 * Renders from the outermost source that reads an edited file down to the object. Each level may only change the owner
 * of the next, and that change is applied to the live owner, which has its variables substituted.
 */
async function checkOwnSources(
  setup: Setup,
  subject: Setup['subjects'][number],
  { edited, paths, render }: Trial,
): Promise<Outcome> {
  const { tree, owners } = setup;
  const { levels, live, planned } = subject;
  for (const { source } of levels) if ('problem' in source.from) throw cannotRender(source.from.problem);
  const inputs = levels.map(({ source }) => listAllInputs(tree, edited, source));
  const read = setup.levels.map(({ source }) => listAllInputs(tree, edited, source));
  const unread = paths.find((path) => !read.some((set) => set.has(path)));
  if (unread) throw cannotRender(`Mendgate cannot follow how ${unread} reaches ${levels[0]?.source.label}`);
  // The level above is rendered too if it may define a ConfigMap with values.
  const top = levels.findLastIndex(
    ({ deploys }, index) =>
      paths.some((path) => inputs[index]?.has(path)) || readField(deploys, ['spec', 'valuesFrom', '0']) !== undefined,
  );
  if (top === -1) return disprove(`does not change ${live.kind} ${live.metadata.name}`);
  let findings = collectFindings();
  let outer: Renderings = { before: [], after: [], again: [] };
  let ownerChanges: readonly SourceChange[] = [];
  for (const level of levels.slice(0, top + 1).reverse()) {
    const buildSource = async (documents: string[], changes: readonly SourceChange[]) => {
      if (level.owner === undefined) return level.source;
      const owner = changes.reduce<unknown>((object, { path, after }) => withField(object, path, after), level.owner);
      const find: OwnerContext['find'] = async (ref) =>
        ref.kind === 'ConfigMap' ? findObjects(documents, ref, ref.namespace)[0] : owners.find(ref);
      return buildOwnerSource({ ...owners, find }, owner as KubeObject);
    };
    const source = await buildSource(outer.before, []);
    const renderings = await render(source, await buildSource(outer.after, ownerChanges));
    if (isDisproof(renderings)) return renderings;
    const { kind, metadata } = level.deploys;
    const [rendered, twin] = findObjects(renderings.before, { kind, name: metadata.name }, metadata.namespace);
    const isDeleted = level === levels[0] && planned[0]?.path.length === 0;
    if (isDeleted && rendered) throw cannotRender(`${kind} ${metadata.name} is still in ${source.label}: sync it`);
    if (!isDeleted && (rendered === undefined || twin !== undefined))
      throw cannotRender(`${kind} ${metadata.name} is not in the rendering of ${source.label} exactly once`);
    const differences = listDifferences(renderings);
    const target = differences.find((item) => isAbout(item, level.deploys));
    // What this source deploys for another subject is checked with that subject.
    const checked = setup.levels.filter(({ owner }) => owner?.metadata.name === level.owner?.metadata.name);
    const targets = checked.map(({ deploys }) => differences.find((item) => isAbout(item, deploys)));
    const others = differences.filter((item) => !targets.includes(item));
    const outcomes =
      level === levels[0]
        ? [
            rendered ? checkObject(planned, renderings, rendered, target) : checkRestored(live, target),
            checkOtherObjects(setup, source, renderings, rendered ?? target?.after, others),
          ]
        : [checkOwner(level.deploys, renderings, target, others)];
    for (const outcome of outcomes) {
      if (isDisproof(outcome)) return outcome;
      findings = collectFindings(findings, outcome);
    }
    findings = collectFindings(findings, { differences, gaps: source.gaps ?? [] });
    outer = renderings;
    ownerChanges = target?.changes ?? [];
  }
  return findings;
}

function isAbout({ before, after }: ChangedObject, { kind, metadata: { name, namespace } }: KubeObject): boolean {
  const object = before ?? after;
  return (
    object?.kind === kind &&
    object.metadata.name === name &&
    (namespace === undefined || (object.metadata.namespace ?? namespace) === namespace)
  );
}

function findObjects(
  documents: readonly string[],
  ref: { kind: string; name: string },
  namespace: string | undefined,
): KubeObject[] {
  return parseObjects(
    documents.filter((text) => text.includes(ref.kind) && text.includes(ref.name) && !isDefinition(text)),
  ).filter(
    ({ kind, metadata }) =>
      kind === ref.kind &&
      metadata.name === ref.name &&
      (namespace === undefined || (metadata.namespace ?? namespace) === namespace),
  );
}

/** Whether the object that differs is a ConfigMap from which a HelmRelease takes values. */
function isValuesOf(release: unknown, { before, after }: ChangedObject): boolean {
  const object = after ?? before;
  const refs = [readField(release, ['spec', 'valuesFrom']) ?? []].flat();
  return (
    object?.kind === 'ConfigMap' &&
    refs.some((ref) => readField(ref, ['kind']) === 'ConfigMap' && readField(ref, ['name']) === object.metadata.name)
  );
}

/** Any other change at the level of an owner is refused, because what follows from it is not rendered. */
function checkOwner(
  live: KubeObject,
  { after }: Renderings,
  target: ChangedObject | undefined,
  others: readonly ChangedObject[],
): Outcome {
  const other = others.find((item) => !isValuesOf(live, item) && !isValuesOf(target?.after, item));
  if (other) return disprove(`also ${describeDifference(other)}`);
  const releases = parseObjects(after.filter((text) => text.includes('valuesFrom') && !isDefinition(text)));
  const sharing = releases.find(
    ({ metadata, spec }) =>
      metadata.name !== live.metadata.name &&
      (metadata.namespace ?? live.metadata.namespace) === live.metadata.namespace &&
      others.some((item) => isValuesOf({ spec }, item)),
  );
  if (sharing) return disprove(`also changes the values of ${sharing.kind} ${sharing.metadata.name}`);
  if (target === undefined) return collectFindings();
  // The list of sources is compared as a whole.
  const omitRendered = (sources: unknown) =>
    Array.isArray(sources) && sources.map((item) => ({ ...item, helm: null, kustomize: null }));
  const changes = target.changes.filter(({ path, before, after }) =>
    formatFieldPath(path) === 'spec.sources'
      ? !isJsonEqual(omitRendered(before), omitRendered(after))
      : !renderedField.test(formatFieldPath(path)),
  );
  return changes.length + target.reorders.length > 0
    ? disprove(`also ${describeDifference({ ...target, changes })}`)
    : collectFindings();
}

/** The safety check counts a deleted object as present with its recorded content, so the edit must render that. */
function checkRestored(manifest: KubeObject, target: ChangedObject | undefined): Outcome {
  const label = `${manifest.kind} ${manifest.metadata.name}`;
  if (target?.after === undefined) return disprove(`does not bring back ${label}`);
  const { apiVersion: _version, metadata: _metadata, status: _status, ...content } = target.after;
  const isSame = isSourceOf(content, manifest) && isJsonEqual(content.data ?? {}, manifest.data ?? {});
  return isSame ? collectFindings() : disprove(`brings back ${label} with other values than it had`);
}

/** Checks that an edit makes the planned change, and lists its other effects on the object. */
function checkObject(
  planned: readonly SourceChange[],
  { again }: Renderings,
  rendered: KubeObject,
  target: ChangedObject | undefined,
): Outcome {
  const label = `${rendered.kind} ${rendered.metadata.name}`;
  const [repeated] = findObjects(
    again,
    { kind: rendered.kind, name: rendered.metadata.name },
    rendered.metadata.namespace,
  );
  for (const { path, before } of planned) {
    const value = readField(rendered, path);
    const field = `${formatFieldPath(path)} of ${label}`;
    if (!isJsonEqual(value, readField(repeated, path))) throw cannotRender(`${field} differs in every rendering`);
    // A field that the source leaves out has a default in the cluster.
    if (value !== undefined && !isSourceOf(value, before))
      throw cannotRender(`${field} differs between Git and the cluster`);
  }
  if (target === undefined) return disprove(`does not change ${label}`);
  if (target.after === undefined) return disprove(describeDifference(target));
  const deviations = listDeviations(target, planned);
  const missed = deviations.find(({ path }) => planned.some((change) => overlaps(change.path, path)));
  if (missed) return disprove(`gives ${formatFieldPath(missed.path)} of ${label} a value that is not planned`);
  const effects = listSideEffects(
    { ...target, changes: deviations },
    (change) => isChecksum(change) || isVersionLabel(change, planned),
  );
  return collectFindings({ effects });
}

/** Lists the effects on the objects of a source that are not in the plan. */
function checkOtherObjects(
  { subjects }: Setup,
  { namespace }: RenderSource,
  renderings: Renderings,
  rendered: KubeObject | undefined,
  others: readonly ChangedObject[],
): Outcome {
  const planned = subjects.flatMap((subject) => subject.planned);
  const effects: RenderedEffect[] = [];
  // A new checksum restarts the pods of another workload, which is expected only if their configuration is the change.
  const follows = (change: SourceChange) =>
    (subjects.some(({ live }) => live.kind === 'ConfigMap') && isChecksum(change)) ||
    (change.path.length === 3 && isVersionLabel(change, planned));
  const own = rendered?.metadata.namespace ?? namespace;
  for (const other of others) {
    const object = other.after ?? other.before;
    const changes = [...other.changes, ...other.reorders];
    // One source can hold several environments, each in its namespace. Their pods must not even restart.
    const place = object?.metadata.namespace ?? namespace;
    if (place !== own && (changes.some(isChecksum) || !changes.every(follows)))
      return disprove(`also ${describeDifference(other)} in namespace ${place}`);
    if (object !== undefined && isOwner(object) && !changes.every(follows))
      return disprove(`also ${describeDifference(other)}, which deploys other objects`);
    if (isReplaced(other, planned, renderings))
      effects.push({ type: 'removed', object: other.label, isIncidental: true });
    else effects.push(...listSideEffects(other, follows));
  }
  return collectFindings({ effects });
}

/** Whether a ConfigMap disappears because the plan changes the last references to it, as a generated one does. */
function isReplaced(
  { before, after }: ChangedObject,
  planned: readonly SourceChange[],
  renderings: Renderings,
): boolean {
  if (after !== undefined || before?.kind !== 'ConfigMap') return false;
  const { name } = before.metadata;
  const references = planned.flatMap((change) => listConfigMapNames(withField({}, change.path, change.before)));
  return references.includes(name) && !renderings.after.some((document) => document.includes(name));
}

/** Whether one field contains the other. */
function overlaps(a: FieldPath, b: FieldPath): boolean {
  const depth = Math.min(a.length, b.length);
  return formatFieldPath(a.slice(0, depth)) === formatFieldPath(b.slice(0, depth));
}
