import type { Risk } from '../../contracts/remediation/plan.ts';
import { recommendedActions } from '../../views/diagnosis/recommended-actions.ts';
import { findAction } from '../actions/registry.ts';
import { awsCauses, awsCausesVersion } from '../diagnosis/causes/aws/registry.ts';
import type { Cause } from '../diagnosis/causes/cause.ts';
import { listDerivableActions } from '../diagnosis/causes/derive.ts';
import { causes } from '../diagnosis/causes/registry.ts';

/** An entry in the catalog of causes. */
export interface KnownCause {
  id: string;
  title: string;
  /** A symptom is reported only if no cause is found. */
  category: 'cause' | 'symptom';
  /** The kinds of object it can be reported on. */
  kinds: readonly string[];
  /** The kinds that are listed to detect it. */
  requiredKinds: readonly string[];
  /** In order of preference. */
  actions: { id: string; title: string; risk: Risk; executable: boolean }[];
  version: number;
}

type Detector = Omit<KnownCause, 'category' | 'actions'> & Pick<Cause, 'category' | 'recommendations'>;

const awsDetectors = awsCauses.map(
  ({ id, title, kind }): Detector => ({
    id,
    title,
    version: awsCausesVersion,
    kinds: [kind],
    requiredKinds: [],
    recommendations: ['escalate'],
  }),
);

/** Lists all causes, sorted by id, for `mendgate catalog causes` and the generated reference. */
export const listKnownCauses = (): KnownCause[] =>
  [...causes, ...awsDetectors]
    .map((cause): KnownCause => {
      const { id, title, version, kinds, requiredKinds } = cause;
      const executable = listDerivableActions(id).flatMap((actionId) => findAction(actionId) ?? []);
      const manual = cause.recommendations.filter((actionId) => !executable.some((action) => action.id === actionId));
      return {
        id,
        title,
        category: cause.category === 'symptom' || cause.category === 'unknown' ? 'symptom' : 'cause',
        kinds: kinds.length > 0 ? kinds : ['custom resources'],
        requiredKinds,
        actions: [
          ...executable.map((action) => ({
            id: action.id,
            title: action.title,
            risk: action.risk,
            executable: true,
          })),
          ...manual.map((actionId) => ({ id: actionId, ...recommendedActions[actionId], executable: false })),
        ],
        version,
      };
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
