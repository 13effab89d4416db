// Words the conclusion that nothing needs doing, for an incident and for a diagnosis without one.

import type { Finding, IdleResource } from '../../../contracts/diagnosis/diagnosis.ts';
import type { IncidentOverview } from '../../../contracts/incidents/overview.ts';
import { addPeriod, toSentence } from '../../../text/text.ts';
import { nameResource } from '../../../views/common/resource.ts';

/** Says why the alert of an idle resource fires, and what shows that the resource is healthy. */
export const explainIdleResource = ({
  object,
  evidence,
}: IdleResource): Pick<IncidentOverview, 'why' | 'evidence'> => ({
  why: `The alert has no data, because ${nameResource(object)} has not run lately.`,
  evidence: [{ type: 'fact', caption: addPeriod(evidence.message), lines: [] }],
});

/** Says what would end the alert of an idle resource. Mendgate does not know every schedule, so it names the doubt. */
export const idleAdvice =
  'The alert ends with the next run. To stop it from firing between runs, do not alert on missing data, or evaluate a longer period. If a run was due, check what starts it.';

/** Says that a model sees nothing to do, and what it expects to end the alert. */
export const describeNoAction = ({ advice = '' }: Finding): string =>
  `The LLM concludes that nothing needs doing. ${toSentence(advice)}`;
