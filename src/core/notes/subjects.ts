// Decides which resources a note is about. Names decide, because an alert often does not state a kind.

import { isAwsResource, type Resource } from '../../contracts/common/resource.ts';
import { type NoteSubject, toNoteResource } from '../../contracts/notes/note.ts';
import { inferOwnerName } from '../alerts/workload-names.ts';
import { deriveId } from '../platform/store/hash.ts';

/** Returns the ID of a subject's note. Two ARNs of one resource, such as those of a function and its alias, have the same. */
export function deriveNoteId(subject: NoteSubject): string {
  const { kind, namespace = '', name, region = '', account = '' } = toNoteResource(subject);
  return deriveId(subject.cluster ?? '', kind, namespace, name, region, account);
}

/**
 * Identifies the notes that can be about a resource, which one query reads. They are those of its namespace or, outside
 * a cluster, those of its name. Returns undefined for what can have no note, such as a node.
 */
export function findNoteGroup(cluster: string | undefined, resource: Resource): string | undefined {
  const { kind, name } = resource;
  if (isAwsResource(resource)) return deriveId('aws', name);
  const namespace = kind === 'Namespace' ? name : resource.namespace;
  if (namespace && cluster !== undefined) return deriveId('namespace', cluster, namespace);
  return kind === 'Application' ? deriveId('service', name) : undefined;
}

/** Whether a note is about a resource. `cluster` is the one that a Kubernetes resource is in. */
export function isAbout(subject: NoteSubject, cluster: string | undefined, resource: Resource): boolean {
  const own = toNoteResource(subject);
  if (findNoteGroup(subject.cluster, own) !== findNoteGroup(cluster, resource)) return false;
  if (isAwsResource(own)) {
    // An alert can lack the account, the Region or the parent, and a note that may apply is better shown.
    const fields = ['kind', 'namespace', 'region', 'account'] as const;
    return fields.every((field) => resource[field] === undefined || resource[field] === own[field]);
  }
  if (subject.workload === undefined) return true;
  return resource.kind !== 'Namespace' && [resource.name, inferOwnerName(resource)].includes(subject.workload);
}
