import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { Alert } from '../../src/contracts/alerts/alert.ts';
import { parseMatcher } from '../../src/contracts/alerts/suppression.ts';
import { maxSilenceSeconds } from '../../src/contracts/api/lifecycle.ts';
import { parseWeekly } from '../../src/contracts/common/time.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { weeklyField } from '../components/weekly-field.ts';
import { toDisplayLine } from '../view-models/text.ts';

const maxHours = maxSilenceSeconds / 3600;

const parseLines = (text: string) => parseMatcher(text.trim().split(/\n+/));

/** Selects an alert by its name and location. A pod's name changes, so the resource is used only without a workload. */
function toMatcherLines({ title, cluster, unknownCluster, namespace, workload, service, resource }: Alert): string[] {
  const subject = workload ? { workload } : service ? { service } : { resource: resource?.name };
  return Object.entries({ title, cluster: cluster ?? unknownCluster, namespace, ...subject }).flatMap(
    ([name, value]) => (value ? toDisplayLine(`${name}=${value}`, 600) : []),
  );
}

function listFields(alerts: readonly Alert[], edits: FormValues): Field[] {
  const matchers = new Map(alerts.map(toMatcherLines).map((lines) => [lines.join(' '), lines.join('\n')]));
  const options = [...matchers.keys()];
  return [
    ...(options.length > 1 ? [{ name: 'alert', label: 'Alert', options, initial: options[0] }] : []),
    {
      name: 'match',
      label: 'Matchers',
      description: 'One per line, such as namespace=shop or title=KubePod*. All must match.',
      initial: matchers.get(edits.alert ?? options[0] ?? ''),
      multiline: true,
      required: true,
      validate: (text) => (parseLines(text) ? undefined : 'Write NAME=VALUE once per name.'),
    },
    {
      name: 'except',
      label: 'Except',
      description: 'Alerts that still open incidents, such as severity=critical.',
      validate: (text) => (parseLines(text) ? undefined : 'Write one NAME=VALUE pair.'),
    },
    weeklyField(),
    {
      name: 'hours',
      label: 'Duration in hours',
      description: `The silence ends after this time, also if it repeats. A year is ${maxHours}.`,
      initial: edits.weekly ? String(maxHours) : '2',
      required: true,
      validate: (text) =>
        Number(text) > 0 && Number(text) <= maxHours ? undefined : `Enter a positive number up to ${maxHours}.`,
    },
    { name: 'startsAt', label: 'Start', description: 'Such as 2030-01-31T22:00:00Z. Leave it empty to start now.' },
    { name: 'comment', label: 'Comment', required: true },
  ];
}

/** Creates a silence. With the `alerts` of an incident, it starts with the matchers for one of them. */
export function SilenceDialog({ alerts = [], onClose }: { alerts?: readonly Alert[]; onClose(): void }): ReactNode {
  const client = useQueryClient();
  const { notify } = useNotifications();
  const create = async ({ match = '', except, weekly, hours, startsAt, comment }: FormValues) => {
    const body = {
      match: parseLines(match),
      except: except && [parseLines(except)],
      weekly: weekly && parseWeekly(weekly),
      durationSeconds: Math.round(Number(hours) * 3600),
      startsAt,
      comment,
    };
    await api.call('create-silence', { body: body as RequestBody<'create-silence'> });
    await client.invalidateQueries({ queryKey: queryKeys.silences });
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
