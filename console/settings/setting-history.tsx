import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import Tabs from '@cloudscape-design/components/tabs';
import { useInfiniteQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { SettingHistoryEntry } from '../../src/contracts/api/settings.ts';
import type { SettingName } from '../../src/contracts/config/settings.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { describeAuthor, listVersionChanges, nameVersion } from '../../src/views/config/history.ts';
import { api } from '../api/client.ts';
import { buildPagedQuery, listItems, queryKeys } from '../api/queries.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { type Columns, Rows } from '../components/data-table.tsx';
import { Diff } from '../components/diff.tsx';
import { type DialogForm, EditDialog } from '../components/form-dialog.tsx';
import { LazyDetails, LoadMore, QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, TextBlock } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { PolicyReplay, useIsReplaying } from './policy-replay.tsx';
import { useSettingVersions } from './save-setting.tsx';

/** Lists who changed what in the settings of a page. The members of a project cannot read that. */
export function SettingHistory({ names }: { names: readonly [SettingName, ...SettingName[]] }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  if (getProjectLimit(useCurrentUser())) return null;
  const tabs = names.map((name) => ({ id: name, label: name, content: <Versions name={name} /> }));
  return (
    <ExpandableSection
      variant="container"
      headerText="History"
      expanded={isOpen}
      onChange={({ detail }) => setOpen(detail.expanded)}
    >
      {isOpen &&
        (names.length > 1 ? <Tabs ariaLabel="Settings with a history" tabs={tabs} /> : <Versions name={names[0]} />)}
    </ExpandableSection>
  );
}

const columns: Columns<SettingHistoryEntry> = {
  Version: ({ version }) => String(version),
  Saved: ({ at }) => (at === undefined ? '-' : <Time exact at={at} />),
  By: describeAuthor,
  Changes: (entry) =>
    listVersionChanges(entry).map((change) => (
      <div key={change}>
        <InlineText text={change} />
      </div>
    )),
};

function Versions({ name }: { name: SettingName }): ReactNode {
  const canRestore = isOwner(useCurrentUser());
  const openDialog = useDialog();
  const query = useInfiniteQuery({
    queryKey: queryKeys.settingHistory(name),
    ...buildPagedQuery('list-setting-versions', { params: { name } }),
  });
  const items = listItems(query.data);
  const renderAction = ({ version }: SettingHistoryEntry) =>
    version === items[0]?.version ? (
      'In effect'
    ) : (
      <Button
        variant="inline-link"
        wrapText={false}
        ariaLabel={`View ${nameVersion(version)}`}
        onClick={() => openDialog((onClose) => <RestoreDialog {...{ name, version, onClose }} />)}
      >
        View
      </Button>
    );
  return (
    <QueryContent query={query} label="The history">
      {() => (
        <>
          <Rows
            title={`Versions of ${name}`}
            items={items}
            columns={{ ...columns, ...(canRestore && { Actions: renderAction }) }}
          />
          <LoadMore query={query} />
        </>
      )}
    </QueryContent>
  );
}

/** Shows an earlier version and what restoring it would change. After a conflict, it compares it with the latest one. */
function RestoreDialog({ name, version, onClose }: { name: SettingName; version: number; onClose(): void }): ReactNode {
  const versions = useSettingVersions(name);
  async function load(): Promise<DialogForm> {
    // The version to replace is read first, so that the diff cannot be older than it.
    const setting = await versions.load();
    const earlier = await api.call('get-setting-version', { params: { name, version: String(version) } });
    const { diff } = earlier;
    const label = `The whole document of ${nameVersion(version)}`;
    return {
      version: setting.version,
      fields: [],
      children: (
        <div className="mg-stack">
          <Box>
            {diff ? 'It is saved as a new version, with these changes:' : 'It is the same as the version in effect.'}
          </Box>
          {diff && <Diff diff={diff} label="What restoring changes" />}
          <LazyDetails title={label}>
            {() => <TextBlock text={JSON.stringify(earlier.document, null, 2)} label={label} />}
          </LazyDetails>
        </div>
      ),
      preview: () => <PolicyReplay name={name} draft={earlier.document} />,
      submit: () => setting.restore(version),
    };
  }
  const title = `Restore ${nameVersion(version)} of ${name}`;
  return <EditDialog title={title} submitLabel="Restore" load={load} disabled={useIsReplaying()} onClose={onClose} />;
}
