import ExpandableSection from '@cloudscape-design/components/expandable-section';
import type { ReactNode } from 'react';
import { hasOwnBands } from '../../src/contracts/remediation/policy.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { useCurrentUser } from '../app/session.ts';
import { SettingContent, type SettingForm, SettingFormPage } from '../settings/setting-form.tsx';
import { EarnedAutonomy } from './earned-autonomy.tsx';
import { Freezes, Windows } from './freezes.tsx';
import { Mode, ModeExceptions } from './mode.tsx';
import { Quorum } from './quorum.tsx';
import { Bands, Rules } from './rules.tsx';

/** Shows and edits everything that decides whether a plan may run without approval. */
export const ApprovalRulesPage = (): ReactNode => (
  <SettingFormPage
    name="policy"
    others={['autonomy', 'workflow']}
    title="Approval rules"
    description="What may run without approval. Guardrails and the kill switch always apply."
  >
    {(policy) => (
      <SettingContent name="autonomy">
        {(autonomy) => (
          <SettingContent name="workflow">
            {(workflow) => <Sections {...{ policy, autonomy, workflow }} />}
          </SettingContent>
        )}
      </SettingContent>
    )}
  </SettingFormPage>
);

type Forms = { [Name in 'policy' | 'autonomy' | 'workflow']: SettingForm<Name> };

function Sections({ policy, autonomy, workflow }: Forms): ReactNode {
  const seesAllProjects = !getProjectLimit(useCurrentUser());
  const optional = [
    { isUsed: autonomy.document.overrides.length > 0, section: <ModeExceptions key="exceptions" {...autonomy} /> },
    { isUsed: workflow.document.windows.length > 0, section: <Windows key="windows" {...workflow} /> },
    {
      isUsed: hasOwnBands(policy.document) || policy.document.resolution_requires_approval,
      section: <Bands key="bands" {...policy} />,
    },
  ];
  const used = optional.filter(({ isUsed }) => isUsed).map(({ section }) => section);
  const unused = optional.filter(({ isUsed }) => !isUsed).map(({ section }) => section);
  return (
    <>
      <Rules form={policy} autonomy={autonomy.document} />
      <Mode {...autonomy} />
      {seesAllProjects && <EarnedAutonomy />}
      <Quorum {...workflow} />
      <Freezes {...policy} />
      {used}
      {unused.length > 0 && (
        <ExpandableSection headerText="More options">
          <div className="mg-stack">{unused}</div>
        </ExpandableSection>
      )}
    </>
  );
}
