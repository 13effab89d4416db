import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import { useLocation } from 'wouter';
import type { RunbookDetails } from '../../src/contracts/api/runbooks.ts';
import { api } from '../api/client.ts';
import { useRefreshRunbooks } from '../api/runbooks.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { ErrorAlert, Section } from '../components/section.tsx';
import { InlineText, Message, Paragraph, TextBlock } from '../components/untrusted-text.tsx';
import { useSubmit } from '../forms/use-submit.ts';

/** Lists the commands that a draft left out, with their passages. The selected ones become steps of a new version. */
export function LeftOutSection({ details: { runbook, version } }: { details: RunbookDetails }): ReactNode {
  const canEdit = canApprove(useCurrentUser());
  const [, navigate] = useLocation();
  const refresh = useRefreshRunbooks();
  const [base] = useState({ name: runbook.name, version: runbook.latestVersion, archived: runbook.archived ?? false });
  const [select, setSelect] = useState<number[]>([]);
  const save = useSubmit({
    mutationFn: () => api.call('save-runbook', { body: { source: version.source, base, select } }),
    onSuccess: async (saved) => {
      await refresh();
      navigate(`/runbooks/${saved.name}?version=${saved.version}`);
    },
  });
  const entries = (version.definition.leftOut ?? []).map((entry, index) => ({ ...entry, number: index + 1 }));
  if (entries.length === 0) return null;
  return (
    <Section
      title="Left out"
      description="None of these runs. Read the passage before you select one: it may be an alternative, a rollback or a warning."
    >
      <SpaceBetween size="m">
        <ul className="mg-evidence mg-spaced">
          {entries.map(({ number, text, heading, reason, sources }) => (
            <li key={number}>
              <Checkbox
                disabled={!canEdit}
                checked={select.includes(number)}
                onChange={({ detail }) =>
                  setSelect(detail.checked ? [...select, number] : select.filter((other) => other !== number))
                }
              >
                <strong>
                  <InlineText text={`${number}. ${heading}`} />
                </strong>
              </Checkbox>
              <span className="mg-secondary">
                Reason: <Message text={reason} maxLength={500} />
              </span>
              <TextBlock text={text} label={`Left out ${number}`} />
              {version.citations
                .filter(({ id }) => sources?.includes(id))
                .map((passage) => (
                  <div key={passage.id} className="mg-quote">
                    <Paragraph text={passage.text} />
                  </div>
                ))}
            </li>
          ))}
        </ul>
        {save.error && <ErrorAlert header="The steps were not added" error={save.error} />}
        {canEdit && (
          <Button disabled={select.length === 0} loading={save.isPending} onClick={() => save.mutate()}>
            Add as steps
          </Button>
        )}
      </SpaceBetween>
    </Section>
  );
}
