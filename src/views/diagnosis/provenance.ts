// Evidence and gaps say where they come from twice: in a label for people, and in a reference for code. No code parses a label.

import { type EvidenceQuery, formatQuery } from '../../contracts/diagnosis/cluster-state.ts';
import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine, EvidenceRef } from '../../contracts/diagnosis/evidence.ts';
import { type ReadFailure, toReadFailure } from '../../contracts/diagnosis/evidence.ts';
import type { SignalType } from '../../contracts/diagnosis/signals.ts';
import { formatObjectRef } from '../../contracts/kubernetes/core.ts';

/** Where something was read, or could not be read. A place that no code tells apart, such as an alert, has only a label. */
export interface Provenance {
  label: string;
  ref?: EvidenceRef | undefined;
}

interface Identity {
  kind: string;
  namespace?: string | undefined;
  name: string;
}
/** A Kubernetes object, or anything that names one. */
type Named = Identity | { kind: string; metadata: Omit<Identity, 'kind'> };

const inNamespace = (namespace: string | undefined) => (namespace === undefined ? {} : { namespace });

function identify(object: Named): Identity {
  const { namespace, name } = 'metadata' in object ? object.metadata : object;
  return { kind: object.kind, ...inNamespace(namespace), name };
}

/** Cites an object or event, with a label such as `service/shop/cart` or `node/node-1`. */
export function citeObject(object: Named): Provenance {
  const identity = identify(object);
  return { label: formatObjectRef(identity), ref: { type: 'object', ...identity } };
}

/** Cites what a query reads. */
export function citeQuery(query: EvidenceQuery): Provenance {
  const label = formatQuery(query);
  switch (query.verb) {
    case 'get':
      return citeObject(query);
    case 'list':
      return { label, ref: { type: 'list', kind: query.kind, ...inNamespace(query.namespace) } };
    case 'logs': {
      const { namespace, pod: name, container, previous } = query;
      return { label, ref: { type: 'log', kind: 'Pod', namespace, name, container, previous } };
    }
    case 'signals':
      return { label, ref: { type: 'signals', of: query.of, ...inNamespace(query.namespace) } };
    case 'custom-resources':
      return { label, ref: { type: 'custom-resources', ...inNamespace(query.namespace) } };
  }
}

/** Cites the metrics, calls or checks of one workload, Service or node, with a label such as `metrics/shop/cart`. */
export const citeSignals = (
  of: SignalType,
  { namespace, name }: Omit<Identity, 'kind'>,
  metric?: string,
): Provenance => ({
  label: formatObjectRef({ kind: of, namespace, name }),
  ref: { type: 'signals', of, ...inNamespace(namespace), name, ...(metric && { metric }) },
});

/** Cites a file or folder of a snapshot. */
export const citeFile = (path: string, noun: 'file' | 'folder' = 'file'): Provenance => ({
  label: `${noun} ${path}`,
  ref: { type: 'file', path },
});

/** Returns the form of an observation that is stored and shown. */
export const toCitedLine = ({
  from: { label, ref },
  role,
  message,
  note,
}: { from: Provenance } & Pick<CitedLine, 'role' | 'message' | 'note'>): CitedLine => ({
  from: label,
  ...(ref && { ref }),
  ...(role && { role }),
  message,
  ...(note && { note }),
});

/** Builds the gap for something that could not be read. */
export const toEvidenceGap = ({ label, ref }: Provenance, failure: ReadFailure | string): EvidenceGap => ({
  source: label,
  ...(ref && { ref }),
  ...toReadFailure(failure),
});

/** Whether a reference is to an object of this kind itself, and not to its log or to a list. */
export const isOfKind = (ref: EvidenceRef | undefined, kind: string): boolean =>
  ref?.type === 'object' && ref.kind === kind;

/** Whether a reference is to this object itself, or to the unknown cause of its failure. */
export function refersTo(ref: EvidenceRef | undefined, object: Named): boolean {
  if (ref?.type !== 'object' && ref?.type !== 'cause') return false;
  const { kind, namespace, name } = identify(object);
  return ref.kind === kind && ref.namespace === namespace && ref.name === name;
}
