// What is known when a change to an AWS resource is judged.

import type { Onset } from '../../../evidence/logs/rates.ts';
import type { AwsComponent } from '../../graph/aws.ts';
import { type CurrentError, listMainErrors } from '../../graph/component.ts';
import { hasKind, outageKinds } from '../../graph/error-kinds.ts';
import type { StandingChange } from './changes.ts';

/** What is known about a failure. */
export interface Failure {
  components: readonly AwsComponent[];
  /** The resources that show it, from the outside in. */
  path: readonly AwsComponent[];
  onset: Onset;
  /** Set if a rule has found a cause at the end of the path. */
  hasCause: boolean;
}

/** A failure and one change to one of its resources. `wasHealthyAfter` is set if requests succeeded in between. */
export type FitContext = Failure & { component: AwsComponent; change: StandingChange; wasHealthyAfter: boolean };

/** Lists the resources on the path whose errors can be about a resource: itself and its callers. */
export const listCallersOnPath = ({ path, component }: FitContext): AwsComponent[] =>
  path.filter((item) => item === component || item.callees.includes(component));

/** Returns the error that shows a call to have failed through no fault of the request, if there is one. */
export function findFailedCall(component: AwsComponent): CurrentError | undefined {
  const calls = listMainErrors(component).filter((error) => hasKind(error, ...outageKinds));
  return calls.find(({ callee }) => callee !== undefined) ?? calls[0];
}
