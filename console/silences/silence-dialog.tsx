import { useQuery, useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { Alert } from '../../src/contracts/alerts/alert.ts';
import type { Matcher, Selection } from '../../src/contracts/alerts/suppression.ts';
import { maxSilenceSeconds } from '../../src/contracts/api/lifecycle.ts';
import { formatSelector, parseSelector } from '../../src/shared/alerts/matcher-syntax.ts';
import { parseTypedTime, parseWeekly } from '../../src/shared/common/typed-time.ts';
import { describePreview } from '../../src/views/alerts/suppression.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { QueryContent } from '../components/section.tsx';
import { findRefusal, timeField, timeZoneField, weeklyField } from '../components/time-fields.tsx';
import { InlineText } from '../components/untrusted-text.tsx';

const maxHours = maxSilenceSeconds / 3600;

const parseExceptions = (text: string) =>
  text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map(parseSelector);

const toSelection = ({ match = '', except }: FormValues): Selection => ({
  match: parseSelector(match),
  except: except === undefined ? undefined : parseExceptions(except),
});

/** Selects an alert by its name and location. A pod's name changes, so the resource is used only without a workload. */
function formatMatchersOf({ title, cluster, unknownCluster, namespace, workload, service, resource }: Alert): string {
  const subject = workload ? { workload } : service ? { service } : { resource: resource?.name };
  const values = Object.entries({ title, cluster: cluster ?? unknownCluster, namespace, ...subject });
  return formatSelector(values.flatMap(([name, value]): Matcher[] => (value ? [{ name, operator: '=', value }] : [])));
}

function listFields(alerts: readonly Alert[], edits: FormValues): Field[] {
  const options = [...new Set(alerts.map(formatMatchersOf))];
  const selecting = { match: edits.alert ?? options[0], ...edits };
  const duration: Field = {
    name: 'hours',
    label: 'Duration in hours',
    description: `The silence ends after this time, also if it repeats. A year is ${maxHours}.`,
    initial: edits.weekly ? String(maxHours) : '2',
    required: true,
    validate: (text) =>
      Number(text) > 0 && Number(text) <= maxHours ? undefined : `Enter a positive number up to ${maxHours}.`,
  };
  return [
    ...(options.length > 1 ? [{ name: 'alert', label: 'Alert', options, initial: options[0], fills: 'match' }] : []),
    {
      name: 'match',
      label: 'Matchers',
      description:
        'As in Alertmanager, such as namespace=shop, title=~"Kube(Pod|Job).*". All must match, and * is any text.',
      initial: edits.alert ?? options[0],
      multiline: true,
      required: true,
      validate: (text) => findRefusal(() => parseSelector(text)),
    },
    {
      name: 'except',
      label: 'Except',
      description: 'One exception on each line, such as severity=critical. An alert must match the whole line.',
      multiline: true,
      validate: (text) => findRefusal(() => parseExceptions(text)),
      below: !findRefusal(() => toSelection(selecting)) && <MatchedAlerts selection={toSelection(selecting)} />,
    },
    { name: 'comment', label: 'Comment', required: true },
    { ...timeField('startsAt', 'Start', edits.timeZone), description: 'Leave it empty to start now.' },
    { ...timeField('endsAt', 'End', edits.timeZone), description: 'Leave it empty to give a duration.' },
    ...(edits.endsAt ? [] : [duration]),
    weeklyField(),
    timeZoneField(),
  ];
}

function toRequest(values: FormValues) {
  const { timeZone = 'UTC', weekly, hours, comment = '' } = values;
  const [startsAt, endsAt] = [values.startsAt, values.endsAt].map((text) => text && parseTypedTime(text, timeZone));
  return {
    ...toSelection(values),
    weekly: weekly === undefined ? undefined : parseWeekly(weekly, timeZone),
    ...(endsAt ? { endsAt } : { durationSeconds: Math.round(Number(hours) * 3600) }),
    startsAt,
    comment,
  };
}

/** Creates a silence. With the `alerts` of an incident, it starts with the matchers for one of them. */
export function SilenceDialog({ alerts = [], onClose }: { alerts?: readonly Alert[]; onClose(): void }): ReactNode {
  const client = useQueryClient();
  const { notify } = useNotifications();
  const create = async (values: FormValues) => {
    await api.call('create-silence', { body: toRequest(values) });
    await Promise.all(
      [queryKeys.silences, queryKeys.allIncidents].map((queryKey) => client.invalidateQueries({ queryKey })),
    );
    if (alerts.length > 0)
      notify({ type: 'success', header: 'Silence created', content: 'It is listed under Incidents > Silences.' });
  };
  return (
    <FormDialog title="Create silence" fields={(edits) => listFields(alerts, edits)} submit={create} onClose={onClose}>
      {alerts.length > 0 && (
        <span>Matching alerts will not open or reopen an incident. This incident and its plans stay as they are.</span>
      )}
    </FormDialog>
  );
}

/** Shows which firing alerts a silence would match. */
function MatchedAlerts({ selection }: { selection: Selection }): ReactNode {
  const query = useQuery({
    queryKey: ['silence-preview', selection],
    queryFn: async ({ signal }) => {
      // The next keystroke cancels the query, so that only a pause in typing sends it.
      await new Promise((resolve) => setTimeout(resolve, 300));
      return api.call('preview-silence', { body: selection, signal });
    },
    retry: false,
  });
  return (
    <div aria-live="polite">
      <QueryContent query={query} label="Matching alerts">
        {(preview) =>
          describePreview(preview).map(({ text, alerts }) => (
            <div key={text}>
              <strong>{text}</strong>
              {alerts.map((alert) => (
                <div key={alert}>
                  <InlineText text={alert} />
                </div>
              ))}
            </div>
          ))
        }
      </QueryContent>
    </div>
  );
}
