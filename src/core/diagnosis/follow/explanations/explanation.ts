import { citeObject } from '../../../../contracts/diagnosis/provenance.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Evidence, Recommendation } from '../../../evidence/finding.ts';
import { toErrorEvidence } from '../../../evidence/logs/dominant-errors.ts';
import { toMetricEvidence } from '../../../evidence/metrics/degraded-workload.ts';
import type { Cause } from '../../causes/cause.ts';
import type { Callee } from '../callees.ts';
import type { Component, CurrentError } from '../components.ts';
import type { Trail } from '../trail.ts';

/** Why the failure at the end of a trail happens. */
export interface Explanation {
  cause: Cause;
  /** The object to change or, if nothing can be changed, the workload that meets the fault. */
  object: KubeObject;
  /** Names the resource at fault. */
  title: string;
  confidence: number;
  /** The decisive lines first. */
  evidence: readonly Evidence[];
  facts: object;
  recommendations: readonly Recommendation[];
}

/** Looks for one kind of explanation. */
export type Explainer = (trail: Trail) => Explanation | undefined;

/** Quotes an error, with its start if that is known. */
export const quoteError = ({ onset }: Trail, error: CurrentError): Evidence =>
  toErrorEvidence(error, error.isNew ? onset.latest : undefined);

/** Quotes the best sign that a component fails. */
export function quoteFailure(trail: Trail, component: Component): Evidence[] {
  const { errors, failedRequests, symptoms, view } = component;
  const error = (component === trail.source && trail.error) || (errors[0] ?? failedRequests);
  if (error !== undefined) return [quoteError(trail, error)];
  const unready = view.unready
    .slice(0, 1)
    .map((pod) => ({ from: citeObject(pod), message: 'is running, but not ready' }));
  return symptoms.length > 0 ? toMetricEvidence(view, symptoms.slice(0, 1)) : unready;
}

/** Says where the address of a callee is configured. */
export const describeAddress = ({ edge, isAssumed }: Callee): Evidence[] =>
  (edge ? [edge] : []).map(({ definedIn, location, address }) => ({
    from: citeObject(definedIn),
    message: `${location} points to ${address.text}${isAssumed ? ', the only configured address that fits this error' : ''}`,
  }));
