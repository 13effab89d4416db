import Header from '@cloudscape-design/components/header';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import { useLocation, useParams } from 'wouter';
import { SettingName } from '../../src/contracts/config/settings.ts';
import { settingDescriptions } from '../../src/views/config/settings.ts';
import { useSetting } from '../api/queries.ts';
import { EmptyState, QueryContent, Section } from '../components/section.tsx';
import { SettingEditor } from './setting-editor.tsx';
import { SettingHistory } from './setting-history.tsx';

/** Page for viewing and editing configuration documents. */
export function AdvancedPage(): ReactNode {
  const { name = 'policy' } = useParams();
  const [, navigate] = useLocation();
  const selected = SettingName.safeParse(name).data;
  const options = SettingName.options.map((value) => ({
    value,
    label: value,
    description: settingDescriptions[value],
  }));
  return (
    <SpaceBetween size="l">
      <Header variant="h1" description="Versioned configuration documents. Each decision records the version it used.">
        All settings (JSON)
      </Header>
      <Select
        ariaLabel="Configuration document"
        options={options}
        selectedOption={options.find(({ value }) => value === selected) ?? null}
        onChange={({ detail }) => navigate(`/settings/advanced/${detail.selectedOption.value}`)}
      />
      {selected === undefined ? (
        <EmptyState title="Configuration document not found" />
      ) : (
        <SettingSection key={selected} name={selected} />
      )}
    </SpaceBetween>
  );
}

function SettingSection({ name }: { name: SettingName }): ReactNode {
  const setting = useSetting(name);
  return (
    <div className="mg-stack">
      <Section title={name} description={settingDescriptions[name]}>
        <QueryContent query={setting} label={`The ${name} document`} lines={14}>
          {(body) => <SettingEditor name={name} setting={body} />}
        </QueryContent>
      </Section>
      <SettingHistory names={[name]} />
    </div>
  );
}
