import Box from '@cloudscape-design/components/box';
import type { ReactNode } from 'react';
import type { RunbookDetails } from '../../src/contracts/api/runbooks.ts';
import { listRunbookSteps } from '../../src/contracts/runbooks/definition.ts';
import { describeRunbookStep } from '../../src/views/runbooks/definition.ts';
import { api } from '../api/client.ts';
import { useRefreshRunbooks } from '../api/runbooks.ts';
import { type DialogForm, EditDialog, type Field } from '../components/form-dialog.tsx';
import { TextBlock } from '../components/untrusted-text.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { VersionDiff } from './versions-tab.tsx';

/** Activates a version in place of the one that the dialog compares it with. */
export function ActivateDialog({
  name,
  version,
  onClose,
}: {
  name: string;
  version: number;
  onClose(): void;
}): ReactNode {
  const refresh = useRefreshRunbooks();
  async function load(): Promise<DialogForm> {
    const params = { runbook: name };
    const details = await api.call('get-runbook', { params, query: { version } });
    const { active, archived = false } = details.runbook;
    const base = { activeVersion: active?.version ?? null, archived };
    return {
      version: JSON.stringify(base),
      fields: listStepFields(details),
      // The form cannot be submitted before every step is confirmed.
      submit: () =>
        api
          .call('activate-runbook', { params, body: { version, confirmedSteps: details.stepsToConfirm, base } })
          .then(refresh),
      children: (
        <>
          <Box>
            Version {version} will be proposed for matching incidents and run under the approval policy.
            {active && ` It replaces version ${active.version}.`}
            {archived && ' The runbook is archived, and this restores it.'}
            {details.stepsToConfirm.length > 0 && ' It was drafted, so confirm each step that may change something.'}
          </Box>
          {active && <VersionDiff name={name} from={active.version} to={version} />}
        </>
      ),
    };
  }
  return <EditDialog title="Activate" load={load} onClose={onClose} />;
}

const listStepFields = ({ version, stepsToConfirm }: RunbookDetails): Field[] =>
  listRunbookSteps(version.definition).flatMap((step, index) => {
    const number = index + 1;
    if (!stepsToConfirm.includes(number)) return [];
    return {
      name: `step-${number}`,
      label: `Step ${number}`,
      required: true,
      choices: [{ value: 'confirmed', label: toDisplayLine(step.name) }],
      multiple: true,
      below: <TextBlock text={describeRunbookStep(step)} label={`Step ${number} to confirm`} />,
    };
  });
