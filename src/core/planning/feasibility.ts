import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { ActionCall, Target } from '../../contracts/remediation/plan.ts';
import { createClusterState } from '../diagnosis/model/cluster-state/cluster-state.ts';
import { parseReplicaSets } from '../diagnosis/model/cluster-state/parse.ts';
import { listConfigReferences } from '../diagnosis/model/configuration/references.ts';
import { findAction } from './actions/registry.ts';
import { rollBackWorkload } from './actions/roll-back.ts';

/**
 * Finds a ConfigMap or key that the rollback revision needs but that no longer exists. New pods would not start, and a
 * dry run does not detect this. Secrets are never read, so they are not checked.
 */
export function findMissingRollbackConfig(
  record: ClusterStateRecord,
  { namespace }: Target,
  call: ActionCall,
): string | undefined {
  if (call.id !== rollBackWorkload.id) return undefined;
  const clusterState = createClusterState(record);
  const replicaSets = clusterState.list('ReplicaSet', namespace);
  const configMaps = clusterState.list('ConfigMap', namespace);
  if (replicaSets.is === 'unknown' || configMaps.is === 'unknown') return undefined;
  const replicaSet = parseReplicaSets(
    replicaSets.objects.filter(({ metadata }) => metadata.name === call.params.replicaSet),
  ).valid[0];
  for (const { kind, name, key, container } of replicaSet === undefined
    ? []
    : listConfigReferences(replicaSet.spec.template)) {
    if (kind !== 'ConfigMap') continue;
    const configMap = configMaps.objects.find(({ metadata }) => metadata.name === name);
    if (configMap === undefined) return `ConfigMap ${name}`;
    // Check keys only for environment variables. Volumes can use `binaryData`, which is not collected.
    if (key !== undefined && container !== undefined && !Object.hasOwn(configMap.data ?? {}, key))
      return `key ${key} of ConfigMap ${name}`;
  }
  return undefined;
}

/** Finds an object in recorded cluster state. Returns undefined if it was not collected, as in a partial snapshot. */
export function findRecordedObject(
  record: ClusterStateRecord,
  { kind, namespace = '', name }: Target,
): KubeObject | undefined {
  for (const { query, result } of record.reads) {
    if (!('kind' in query) || query.kind !== kind || result.is !== 'objects') continue;
    const found = result.objects.find(
      ({ metadata }) => metadata.name === name && (metadata.namespace ?? '') === namespace,
    );
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the reason that planning would refuse an action, based on recorded cluster state, so that it is not offered
 * as executable.
 */
export function predictRefusal(record: ClusterStateRecord, object: Target, call: ActionCall): string | undefined {
  // A snapshot may omit the object. Planning checks it again.
  if (findRecordedObject(record, object) === undefined) return undefined;
  const objects = record.reads.flatMap(({ query, result: response }): KubeObject[] =>
    query.verb === 'list' && (query.kind === object.kind || query.kind === 'ReplicaSet') && response.is === 'objects'
      ? response.objects
      : [],
  );
  const result = findAction(call.id)?.computeChanges(call.params, object, objects);
  return result !== undefined && 'refused' in result ? result.refused : undefined;
}
