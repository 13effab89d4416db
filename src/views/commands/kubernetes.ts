import { formatOwnManager, proposalAnnotation } from '../../contracts/changes/change.ts';
import { isRecord, type PatchOp } from '../../contracts/common/json.ts';
import { hasPlaceholder } from '../../contracts/common/placeholders.ts';
import { getKindGroup, getShortKind, isKnownKind, toApiObject } from '../../contracts/kubernetes/any-kind.ts';
import { Kind, kinds, type ObjectRef } from '../../contracts/kubernetes/core.ts';
import {
  type CreateStep,
  type DeleteStep,
  type EvictStep,
  isRecreation,
  type KubernetesStep,
  type PatchStep,
} from '../../contracts/remediation/step.ts';
import { listGeneratedKinds } from '../../shared/kubernetes/dependents.ts';
import { handoverKey, releasedKey, unownedKeys } from '../../shared/kubernetes/field-managers.ts';
import type { CommandLocation } from './location.ts';
import { formatList, formatManifestFiller, formatPatchFiller } from './masked-values.ts';
import { chain, describeStale, formatJson, formatScript, formatWords, quoteLines, requireOutput } from './shell.ts';

/** Renders a Kubernetes write or its undo as kubectl commands. */
export function renderKubernetesStep(
  step: KubernetesStep,
  direction: 'forward' | 'rollback',
  location: CommandLocation,
): string {
  switch (step.type) {
    case 'kubernetes.patch':
      return direction === 'forward' ? renderPatch(step, step.patch, location) : renderInverse(step, location);
    case 'kubernetes.create':
      return direction === 'forward' ? renderCreation(step, location) : renderRemoval(step, location);
    case 'kubernetes.delete':
      return direction === 'forward' ? renderDeletion(step, location) : renderCreation(step, location);
    case 'kubernetes.evict':
      return renderEvictions(step, location);
  }
}

const formatKubectl = ({ context }: CommandLocation, namespace: string | undefined, ...args: string[]): string =>
  formatWords('kubectl', ...(context ? ['--context', context] : []), ...(namespace ? ['-n', namespace] : []), ...args);

/** Formats a verb on an object. The group is named if a custom resource of another one could have the same kind. */
function formatVerb(verb: string, { kind, namespace, name }: ObjectRef, location: CommandLocation, ...args: string[]) {
  const group = getKindGroup(kind);
  const type = getShortKind(kind).toLowerCase() + (group.includes('.') ? `.${group}` : '');
  return formatKubectl(location, namespace, verb, `${type}/${name}`, ...args);
}

/** With Mendgate's field manager, the history shows the change as a fix, and no later diagnosis blames it. */
const nameManager = ({ proposal }: CommandLocation): string[] =>
  proposal === undefined ? [] : [`--field-manager=${formatOwnManager(proposal)}`];

function renderPatch(step: PatchStep, ops: readonly PatchOp[], location: CommandLocation): string {
  const write = renderWrite(step, ops, location);
  if (step.appliedBy === undefined) return write;
  const manager = getManager(location, step.isReplacement ? 'replace' : 'patch');
  return chain(write, renderRelease(step.ref, location, manager, step.isSwap && step.appliedBy));
}

/** Returns the field manager of a subcommand. Without a proposal, that is the default of kubectl. */
export function getManager({ proposal }: CommandLocation, subcommand: string): string {
  if (proposal !== undefined) return formatOwnManager(proposal);
  return subcommand === 'scale' || subcommand === 'rollout' ? 'kubectl' : `kubectl-${subcommand}`;
}

/**
 * Gives up the fields that a manager has written, as the executor does, so that the next server-side apply has no conflict.
 *
 * @param applier - The field manager that gets them, if any does.
 */
export function renderRelease(ref: ObjectRef, location: CommandLocation, manager: string, applier?: string): string {
  const isOwn = `.manager == ${formatJson(manager)} and .operation == "Update"`;
  const program = [
    `.metadata.managedFields | map(select(${isOwn}))[0] as $entry |`,
    `($entry.fieldsV1 | del(."${releasedKey}")) as $fields |`,
    ...(applier === undefined ? [] : formatHandover(applier)),
    `{metadata: {managedFields: map(select(${isOwn}).fieldsV1 = {"${releasedKey}": $fields})}}`,
  ];
  return [
    formatVerb('get', ref, location, '-o', 'json', '--show-managed-fields'),
    `jq -c ${quoteLines(program)}`,
    formatVerb('patch', ref, location, '--type=merge', '--patch-file=/dev/stdin'),
  ].join(' |\n');
}

/** The entry of the applier is gone if the patch has replaced all its fields. */
function formatHandover(applier: string): string[] {
  const name = formatJson(applier);
  const isApplier = `.manager == ${name} and .operation == "Apply" and .subresource == null`;
  return [
    `(reduce ($fields | paths(. == {}) | select(. - ${formatJson(unownedKeys)} == .)) as $path`,
    `  ({"${handoverKey}": {}}; setpath($path; {}))) as $handed |`,
    `if any(${isApplier}) then . else . + [$entry + {manager: ${name}, operation: "Apply", fieldsV1: {}}] end |`,
    `map(select(${isApplier}).fieldsV1 *= $handed) |`,
  ];
}

function renderWrite({ ref, isReplacement }: PatchStep, stored: readonly PatchOp[], location: CommandLocation): string {
  const ops = narrowTests(stored);
  if (isReplacement) return renderReplacement(ref, ops, location);
  const patch = formatVerb('patch', ref, location, ...nameManager(location), '--type=json');
  if (!hasPlaceholder(ops)) return `${patch} -p ${quoteLines(formatList(ops.map(formatJson)))}`;
  const read = formatVerb('get', ref, location, '-o', 'json');
  // kubectl reports success for an empty patch, so it must not run if jq has failed.
  return formatScript(
    chain(`patch=$(${read} | ${formatPatchFiller(ops, ref)})`, `printf %s "$patch" | ${patch} --patch-file=/dev/stdin`),
  );
}

/** Patches a copy of the object, and replaces the object with it. The original is saved, in case the creation fails. */
function renderReplacement(ref: ObjectRef, ops: readonly PatchOp[], location: CommandLocation): string {
  const print = hasPlaceholder(ops)
    ? `${formatPatchFiller(ops, ref)} "$saved"`
    : `printf %s ${quoteLines(formatList(ops.map(formatJson)))}`;
  const patch = formatKubectl(location, ref.namespace, 'patch', '--local', '--type=json', '-o', 'json');
  const replace = formatKubectl(location, ref.namespace, 'replace', '--force', ...nameManager(location), '-f', '-');
  return formatScript(
    chain(
      'saved=$(mktemp)',
      `${formatVerb('get', ref, location, '-o', 'json')} >"$saved"`,
      `${formatWords('echo', `${ref.kind} ${ref.name} is kept in this file until it has been replaced:`)} "$saved"`,
      `patch=$(${print})`,
      `patched=$(printf %s "$patch" | ${patch} -f "$saved" --patch-file=/dev/stdin)`,
      `printf %s "$patched" | ${replace}`,
      'rm "$saved"',
    ),
  );
}

/** Which pods are stuck shows only after the controller has acted, so the user is told to look. */
function renderInverse(step: PatchStep, location: CommandLocation): string {
  const { ref, inverse, isReplacement, rollBackPods } = step;
  // A replaced object has a new uid.
  const ops = isReplacement ? inverse.filter(({ path }) => path !== '/metadata/uid') : inverse;
  const patch = renderPatch(step, ops, location);
  const advice = `Delete any pod of ${ref.name} that stays unready. A ${ref.kind} does not replace it.`;
  return rollBackPods ? chain(patch, formatWords('echo', advice)) : patch;
}

/**
 * A stored patch proves that a field is absent by testing its whole parent, or the object's version. The API server also
 * accepts a test for null, which is shorter to read and survives unrelated edits.
 */
function narrowTests(ops: readonly PatchOp[]): PatchOp[] {
  const { tests = [], writes = [] } = Object.groupBy(ops, ({ op }) => (op === 'test' ? 'tests' : 'writes'));
  const added = writes.filter(({ op }) => op === 'add').map(({ path }) => path);
  const isNamed = (element: string) => tests.some(({ path }) => path === `${element}/name`);
  // The content of a list element without a name is all that identifies it.
  const isIdentified = (path: string) =>
    [...path.matchAll(/\/\d+(?=\/|$)/g)].every((match) => isNamed(path.slice(0, match.index) + match[0]));
  const provesAbsence = ({ path }: PatchOp) =>
    path === '/metadata/resourceVersion'
      ? added.length > 0
      : added.some((field) => field.slice(0, field.lastIndexOf('/')) === path) && isIdentified(path);
  return [
    ...tests.filter((test) => !provesAbsence(test)),
    ...added.map((path): PatchOp => ({ op: 'test', path, value: null })),
    ...writes,
  ];
}

function renderCreation(step: CreateStep | DeleteStep, location: CommandLocation): string {
  const create = renderManifest(step, location);
  return isRecreation(step) ? chain(create, renderRelease(step.ref, location, getManager(location, 'create'))) : create;
}

function renderManifest({ ref, manifest = {} }: CreateStep | DeleteStep, location: CommandLocation): string {
  const marked = toApiObject(location.proposal === undefined ? manifest : addAnnotation(manifest, location.proposal));
  const create = formatKubectl(location, ref.namespace, 'create', ...nameManager(location), '-f', '-');
  if (hasPlaceholder(marked)) return `${formatManifestFiller(marked)} |\n${create}`;
  const fields = Object.entries(marked).map(([key, value]) => `${formatJson(key)}: ${formatJson(value)}`);
  return `printf %s ${quoteLines(['{', ...formatList(fields).slice(1, -1), '}'])} | ${create}`;
}

function addAnnotation(manifest: CreateStep['manifest'], proposal: string): CreateStep['manifest'] {
  const metadata = isRecord(manifest.metadata) ? manifest.metadata : {};
  const annotations = isRecord(metadata.annotations) ? metadata.annotations : {};
  return { ...manifest, metadata: { ...metadata, annotations: { ...annotations, [proposalAnnotation]: proposal } } };
}

/** Deletes a created object, and not another one of the same name. */
function renderRemoval({ ref }: CreateStep, location: CommandLocation): string {
  const remove = formatVerb('delete', ref, location);
  if (location.proposal === undefined) return remove;
  const path = `jsonpath={.metadata.annotations.${proposalAnnotation.replaceAll('.', '\\.')}}`;
  const stale = describeStale(`${ref.kind} ${ref.name}`);
  return formatScript(
    requireOutput(formatVerb('get', ref, location, '-o', path), formatWords(location.proposal), stale),
    remove,
  );
}

/** Only a raw request can have a precondition, and only a known kind has a known path. */
function renderDeletion({ ref, uid, effect, isForced }: DeleteStep, location: CommandLocation): string {
  if (!isKnownKind(ref.kind)) {
    const read = formatVerb('get', ref, location, '-o', 'jsonpath={.metadata.uid}');
    return formatScript(
      requireOutput(read, formatWords(uid), describeStale(`${ref.kind} ${ref.name}`)),
      formatVerb('delete', ref, location, '--wait=false'),
    );
  }
  // A deletion that is called reversible keeps the dependents, unless its controller has created some that must go too.
  const keepsDependents = effect === 'reversible' && listGeneratedKinds(ref.kind).length === 0;
  const options = formatJson({
    preconditions: { uid },
    propagationPolicy: keepsDependents ? 'Orphan' : 'Background',
    ...(isForced && { gracePeriodSeconds: 0 }),
  });
  const remove = formatKubectl(location, undefined, 'delete', '--raw', formatPath(ref), '-f', '-');
  return chain(
    `${formatWords('printf', '%s', options)} |\n${remove} >/dev/null`,
    formatWords('echo', `${ref.kind} ${ref.name} is being deleted.`),
  );
}

/** Every pod is tried, because a PodDisruptionBudget can block one until the replacement of another is ready. */
function renderEvictions({ pods }: EvictStep, location: CommandLocation): string {
  const eviction = formatJson({
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name: '%s' },
    deleteOptions: { preconditions: { uid: '%s' } },
  });
  const create = formatKubectl(location, undefined, 'create', '--raw');
  return formatScript(
    'evict() {',
    `  ${formatWords('printf', eviction)} "$2" "$3" |`,
    `  ${create} "/api/v1/namespaces/$1/pods/$2/eviction" -f - >/dev/null &&`,
    '  echo "Pod $2 is being evicted." || failed=1',
    '}',
    'failed=0',
    ...pods.map(({ namespace, name, uid }) => formatWords('evict', namespace, name, uid)),
    'exit $failed',
  );
}

function formatPath({ kind, namespace, name }: ObjectRef): string {
  const { group, version, plural } = kinds[Kind.parse(kind)];
  const scope = namespace === undefined ? [] : ['namespaces', namespace];
  const segments = [...(group ? ['apis', group] : ['api']), version, ...scope, plural, name];
  return `/${segments.map(encodeURIComponent).join('/')}`;
}
