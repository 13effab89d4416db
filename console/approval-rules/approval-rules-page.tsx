import ExpandableSection from '@cloudscape-design/components/expandable-section';
import type { ReactNode } from 'react';
import { alwaysNeedsApproval } from '../../src/contracts/remediation/approval-reasons.ts';
import { getProjectLimit } from '../../src/contracts/tenancy/project.ts';
import { useCurrentUser } from '../app/session.ts';
import { SettingContent, SettingFormPage } from '../settings/setting-form.tsx';
import { EarnedAutonomy } from './earned-autonomy.tsx';
import { Freezes, Windows } from './freezes.tsx';
import { AlwaysSafe, Mode } from './mode.tsx';
import { Quorum } from './quorum.tsx';
import { Bands, Rules } from './rules.tsx';

/** Shows and edits everything that decides whether a plan may run without approval. */
export function ApprovalRulesPage(): ReactNode {
  const seesAllProjects = !getProjectLimit(useCurrentUser());
  return (
    <SettingFormPage
      name="policy"
      title="Approval rules"
      description="What may run without approval. Guardrails and the kill switch always apply."
    >
      {(policy) => (
        <>
          <SettingContent name="autonomy">
            {(autonomy) => (
              <>
                <Rules form={policy} autonomy={autonomy.document} />
                <Mode {...autonomy} />
                <AlwaysSafe {...autonomy} />
              </>
            )}
          </SettingContent>
          {seesAllProjects && <EarnedAutonomy />}
          <Freezes {...policy} />
          <SettingContent name="workflow">{(workflow) => <Windows {...workflow} />}</SettingContent>
          <SettingContent name="workflow">{(workflow) => <Quorum {...workflow} />}</SettingContent>
          <ExpandableSection headerText="What always needs approval">
            Whatever you set here, a user must approve if:
            <ul>
              {alwaysNeedsApproval.map((reason) => (
                <li key={reason}>{reason}</li>
              ))}
            </ul>
          </ExpandableSection>
          <ExpandableSection headerText="Bands and their flags">
            <Bands {...policy} />
          </ExpandableSection>
        </>
      )}
    </SettingFormPage>
  );
}
