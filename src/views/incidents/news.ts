import type { News } from '../../contracts/channels/news.ts';
import type { TemporaryChange } from '../../contracts/remediation/temporary-change.ts';
import { formatResource } from '../common/resource.ts';
import { formatUtcMinute } from '../common/time.ts';
import { describeFields, describeReason } from '../remediation/temporary-change.ts';

/** The records that news refers to, as they are now. */
interface Records {
  waits: readonly { id: string; task: string }[];
  operations: readonly { id: string; message: string }[];
  temporaryChanges: readonly TemporaryChange[];
}

const maxNamedFields = 3;

/** Words the update of a notification. Returns undefined if the record that it is about is gone. */
export function describeNews(news: News, { waits, operations, temporaryChanges }: Records): string | undefined {
  switch (news.type) {
    case 'flapping':
      return 'An alert keeps resolving and firing again. You will hear of it if it lasts much longer than usual or anything changes, and otherwise less and less often.';
    case 'critical_no_action':
      return 'This incident is critical and its alert has not resolved, so check that you agree.';
    case 'key_missing':
      return 'The plan waits, because the key that signs approvals is unavailable. It continues once the key is back.';
    case 'review_pending':
      return 'waiting for a user to review the triage';
    case 'auto_approved':
      return `"${news.title}" runs without approval.`;
    case 'final_step_failed':
      return `The step "${news.title}" did not succeed, and is not repeated. Check it and any steps after it.`;
    case 'overdue': {
      const wait = waits.find(({ id }) => id === news.wait);
      return wait && describeOverdueWait(news.since, wait.task);
    }
    case 'operation':
      return operations.find(({ id }) => id === news.operation)?.message;
    case 'temporary_change': {
      const change = temporaryChanges.find(({ id }) => id === news.change);
      return change && describeTemporaryChange(change, news.owner);
    }
    case 'policy_overridden':
      return `${news.user} ${news.hasRun ? 'has run' : 'will run'} "${news.title}", although the policy objects. ${news.objections.join(' ')}`;
    case 'recorded':
      return news.text;
  }
}

/** Says since when a critical incident has waited for a task. */
export const describeOverdueWait = (since: string, task: string): string =>
  `This critical incident has waited for a human since ${formatUtcMinute(since)}: ${task}`;

function describeTemporaryChange(change: TemporaryChange, owner: string | undefined): string {
  const [resource, fields] = [formatResource(change.resource), describeFields(change).slice(0, maxNamedFields)];
  if (change.end) return `The temporary change of ${resource} has ended: ${fields.join(', ')}.`;
  return [
    `${resource} has had a temporary change since ${formatUtcMinute(change.since)}: ${fields.join(', ')}.`,
    describeReason(change),
    owner === undefined ? 'Nobody owns it.' : `Its owner is ${change.owner ?? owner}.`,
    'In the incident, you can undo it, accept it or postpone this reminder.',
  ].join(' ');
}
