import type { ReactNode } from 'react';
import { navigate } from 'wouter/use-browser-location';
import { Severity } from '../../src/contracts/alerts/alert.ts';
import type { CreateIncidentRequest } from '../../src/contracts/api/incidents.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { api } from '../api/client.ts';
import { useClusters } from '../api/tenancy.ts';
import { FormDialog, type FormValues } from '../components/form-dialog.tsx';

async function createIncident(body: FormValues): Promise<void> {
  const { incident } = await api.call('create-incident', { body: body as RequestBody<'create-incident'> });
  navigate(`/incidents/${incident}`);
}

/** Submits a manual alert and opens its incident. */
export function CreateIncidentDialog({
  initial,
  onClose,
}: {
  initial?: CreateIncidentRequest;
  onClose(): void;
}): ReactNode {
  const clusters = useClusters();
  if (clusters.isPending) return null;
  return (
    <FormDialog
      title="Create incident"
      submit={createIncident}
      onClose={onClose}
      fields={[
        { name: 'title', label: 'Title', required: true, initial: initial?.title },
        {
          name: 'cluster',
          label: 'Cluster',
          initial: initial?.cluster,
          description: 'With a namespace or workload, the only or default cluster is used. Other problems need none.',
          options: clusters.data?.map(({ id }) => id) ?? [],
          blankOption: 'Not specified',
        },
        { name: 'namespace', label: 'Namespace', initial: initial?.namespace },
        { name: 'workload', label: 'Workload', initial: initial?.workload },
        { name: 'severity', label: 'Severity', options: Severity.options, initial: 'medium' },
        { name: 'description', label: 'Description', multiline: true },
      ]}
    />
  );
}
