import { formatResource } from '../../../../views/common/resource.ts';
import { confirm, noteLimit, type SafetyRule, warn } from '../rule.ts';

const objections = {
  infrastructure: confirm(
    'the alerting workloads depend on what this plan changes, but no error shows that its fault causes their failure',
  ),
  time: warn('nothing but its time links the change that this undoes to the failure, so it may be harmless'),
  symptom: noteLimit(
    'no error names the change that this undoes, so another fault that began at the same time is not ruled out',
  ),
};

/** Tells the approver if the plan rests on a coincidence, which can be right but is not shown by any error. */
export const weakLink: SafetyRule = {
  id: 'weak-link',
  check: ({ plan }) => (plan.weakLink === undefined ? [] : objections[plan.weakLink]),
};

/** Has the approver confirm each target that an LLM found, and to which no selector, reference or call leads. */
export const unlinked: SafetyRule = {
  id: 'unlinked',
  check: ({ plan }) =>
    (plan.unlinked ?? []).flatMap((object) =>
      confirm(`only the LLM links ${formatResource(object)} to this incident, so check that it is the right target`),
    ),
};
