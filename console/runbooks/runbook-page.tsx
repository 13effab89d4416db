import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import ButtonDropdown from '@cloudscape-design/components/button-dropdown';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Tabs from '@cloudscape-design/components/tabs';
import { type ReactNode, useEffect } from 'react';
import { useLocation, useParams, useSearchParams } from 'wouter';
import type { RunbookDetails } from '../../src/contracts/api/runbooks.ts';
import { describeRunbookOrigin } from '../../src/views/runbooks/runbook.ts';
import { api } from '../api/client.ts';
import { useRefreshRunbooks, useRunbook } from '../api/runbooks.ts';
import { useIsShown } from '../app/features.ts';
import { canApprove, isOwner, useCurrentUser } from '../app/session.ts';
import { confirm } from '../components/form-dialog.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent, Section } from '../components/section.tsx';
import { InlineText, TextBlock } from '../components/untrusted-text.tsx';
import { RunRunbookButton } from '../executions/run-button.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { ActivateDialog } from './activate-dialog.tsx';
import { LeftOutSection } from './left-out.tsx';
import { ProblemList, RunbookStatus, RunbookView } from './runbook-view.tsx';
import { VersionsTab } from './versions-tab.tsx';

/** Shows one version of a runbook for review. */
export function RunbookPage(): ReactNode {
  const { runbook = '' } = useParams();
  const [params, setParams] = useSearchParams();
  const query = useRunbook(runbook, params.get('version'));
  const latest = params.has('version') ? undefined : query.data?.version.version;
  // A version that is saved during the review must not replace the one on screen.
  useEffect(() => {
    if (latest !== undefined) setParams({ version: String(latest) }, { replace: true });
  }, [latest, setParams]);
  return (
    <QueryContent query={query} label="The runbook" lines={8}>
      {(details) => latest === undefined && <Review details={details} />}
    </QueryContent>
  );
}

function Review({ details }: { details: RunbookDetails }): ReactNode {
  const { runbook, version, problems } = details;
  return (
    <SpaceBetween size="m">
      <Header variant="h1" actions={<Actions details={details} />}>
        <InlineText text={version.definition.title} />
      </Header>
      <div className="mg-metadata">
        <RunbookStatus runbook={runbook} />
        <Box>
          Showing version {version.version} of {runbook.latestVersion}
        </Box>
        <RouterLink href={`/executions?runbook=${runbook.name}`} variant="primary">
          Executions
        </RouterLink>
        {runbook.origin && (
          <RouterLink href={`/incidents/${encodeURIComponent(runbook.origin.incident)}`} variant="primary">
            {describeRunbookOrigin(runbook.origin)}
          </RouterLink>
        )}
      </div>
      {problems.length > 0 && runbook.active?.version !== version.version && (
        <Section title="To review">
          <ProblemList problems={problems} />
        </Section>
      )}
      <Tabs
        ariaLabel="Runbook"
        tabs={[
          {
            id: 'steps',
            label: 'Steps',
            content: (
              <RunbookView version={version}>
                <LeftOutSection key={version.version} details={details} />
              </RunbookView>
            ),
          },
          { id: 'yaml', label: 'YAML', content: <TextBlock text={version.source} label="YAML source" /> },
          { id: 'versions', label: 'Versions', content: <VersionsTab details={details} /> },
        ]}
      />
    </SpaceBetween>
  );
}

function download(name: string, text: string): void {
  const href = `data:text/plain;charset=utf-8,${encodeURIComponent(text.toWellFormed())}`;
  Object.assign(document.createElement('a'), { href, download: name }).click();
}

const changes = {
  share: {
    title: 'Share',
    text: 'All projects can then see and run it. That includes all versions and the passages that they cite.',
  },
  deactivate: { title: 'Deactivate', text: 'The runbook cannot run until an owner activates it again.' },
  archive: {
    title: 'Archive',
    text: 'The runbook is deactivated, hidden and not drafted again. Its versions are kept.',
  },
};

function Actions({ details }: { details: RunbookDetails }): ReactNode {
  const me = useCurrentUser();
  const [, navigate] = useLocation();
  const openDialog = useDialog();
  const refresh = useRefreshRunbooks();
  const { name, active, archived, limitedTo } = details.runbook;
  const { version, source } = details.version;
  function confirmChange(change: keyof typeof changes): void {
    const submit = () => api.call(`${change}-runbook`, { params: { runbook: name } }).then(refresh);
    openDialog(confirm(changes[change].title, changes[change].text, submit));
  }
  const hasErrors = details.problems.some(({ severity }) => severity === 'error');
  const isShown = useIsShown();
  const items = [
    { id: 'yaml', text: 'Export as YAML' },
    { id: 'md', text: 'Export as Markdown' },
    ...(isShown('projects')
      ? [{ id: 'share', text: 'Share with all projects', disabled: !canApprove(me) || !limitedTo }]
      : []),
    { id: 'deactivate', text: 'Deactivate', disabled: !canApprove(me) || !active },
    { id: 'archive', text: 'Archive', disabled: !canApprove(me) || archived === true },
  ];
  const select = (id: string) => {
    if (id === 'share' || id === 'deactivate' || id === 'archive') confirmChange(id);
    else download(`${name}.${id}`, id === 'md' ? details.markdown : source);
  };
  return (
    <SpaceBetween direction="horizontal" size="xs">
      <ButtonDropdown items={items} onItemClick={({ detail }) => select(detail.id)}>
        Actions
      </ButtonDropdown>
      {canApprove(me) && <Button onClick={() => navigate(`/runbooks/${name}/edit?version=${version}`)}>Edit</Button>}
      {active?.version === version && canApprove(me) && <RunRunbookButton name={name} shown={version} />}
      {active?.version !== version && (
        <Button
          variant="primary"
          disabled={hasErrors || !isOwner(me)}
          disabledReason={hasErrors ? 'Correct the errors first.' : 'Only an owner can activate a runbook.'}
          onClick={() => openDialog((onClose) => <ActivateDialog name={name} version={version} onClose={onClose} />)}
        >
          Activate version {version}
        </Button>
      )}
    </SpaceBetween>
  );
}
