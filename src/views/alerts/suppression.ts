import type { Selection, Silence } from '../../contracts/alerts/suppression.ts';
import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import type { SilencePreview } from '../../contracts/api/lifecycle.ts';
import { formatSelector } from '../../shared/alerts/matcher-syntax.ts';
import { addPeriod, formatCount } from '../../text/text.ts';
import { formatUtcMinute, formatWeekly } from '../common/time.ts';

/** Formats the alerts that a silence selects. */
export const formatSelection = ({ match, except = [] }: Selection): string =>
  [match, ...except].map(formatSelector).join('; except ');

/** Formats what a silence selects, and when in a week. */
export const formatSilence = (silence: Silence): string =>
  formatSelection(silence) + (silence.weekly ? `; every ${formatWeekly(silence.weekly)}` : '');

/** Says who has silenced the alerts of an incident, and for how long. */
export const describeSilences = ({ silences = [], alerts }: Pick<IncidentDetails, 'silences' | 'alerts'>): string[] =>
  silences.map(({ createdBy, alerts: count, weekly, endsAt, comment }) => {
    const which =
      count < alerts.length ? `${count} of its ${alerts.length} alerts` : count > 1 ? 'its alerts' : 'its alert';
    const period = `${weekly ? `every ${formatWeekly(weekly)}, ` : ''}until ${formatUtcMinute(endsAt)}`;
    return addPeriod(`${createdBy} has silenced ${which} ${period}${comment ? `: ${comment}` : ''}`);
  });

/** Words the preview of a silence as sentences, each with the alerts that it counts. */
export function describePreview(preview: SilencePreview): { text: string; alerts: string[] }[] {
  const { firing, isComplete, silenced, excepted } = preview;
  const all = formatCount(firing, 'firing alert') + (isComplete ? '' : ' that were checked');
  const text = firing === 0 ? 'No alert is firing now.' : `It silences ${silenced.count || 'none'} of ${all}.`;
  const exceptions = { text: `Its exceptions let ${excepted.count} through.`, alerts: listAlerts(excepted) };
  return [{ text, alerts: listAlerts(silenced) }, ...(excepted.count > 0 ? [exceptions] : [])];
}

function listAlerts({ count, items }: SilencePreview['silenced']): string[] {
  const lines = items.map(({ title, severity, cluster, namespace, resource }) => {
    const location = [cluster, namespace, resource].filter(Boolean).join('/');
    return `${title} (${[severity, location].filter(Boolean).join(', ')})`;
  });
  const counted = [...Map.groupBy(lines, (line) => line)].map(([line, { length }]) =>
    length > 1 ? `${length} × ${line}` : line,
  );
  return count > items.length ? [...counted, `and ${count - items.length} more`] : counted;
}
