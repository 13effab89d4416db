import Badge, { type BadgeProps } from '@cloudscape-design/components/badge';
import Icon from '@cloudscape-design/components/icon';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { Severity } from '../../src/contracts/alerts/alert.ts';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import type { SafetyLevel } from '../../src/contracts/remediation/safety.ts';
import type { StatusLabel } from '../../src/views/incidents/lifecycle.ts';
import { opinionLabel } from '../../src/views/llm/opinion.ts';
import { safetyLevelLabels } from '../../src/views/remediation/safety.ts';

const severityColors = {
  critical: 'severity-critical',
  high: 'severity-high',
  medium: 'severity-medium',
  low: 'severity-low',
} as const satisfies Record<Severity, BadgeProps['color']>;

/** Severity badge, neutral until the incident is triaged. */
export const SeverityLabel = ({ severity }: { severity: Severity | undefined }): ReactNode =>
  severity === undefined ? (
    <Badge color="severity-neutral">not triaged</Badge>
  ) : (
    <Badge color={severityColors[severity]}>{severity}</Badge>
  );
const safetyColors = { routine: 'severity-neutral', review: 'severity-neutral', danger: 'severity-critical' } as const;
/** Badge for a plan's only rating. */
export const SafetyLabel = ({ level }: { level: SafetyLevel }): ReactNode => (
  <Badge color={safetyColors[level]}>{safetyLevelLabels[level]}</Badge>
);
/** Shows a status with its color and icon. `children` replace its name. */
export const Status = ({ label, children = label.name }: { label: StatusLabel; children?: ReactNode }): ReactNode => (
  <StatusIndicator type={label.tone} {...(label.tone === 'pending' && { colorOverride: 'yellow' })}>
    {children}
  </StatusIndicator>
);
/** Badge that marks data from the demo cluster. */
export const DemoLabel = (): ReactNode => <Badge color="green">demo cluster</Badge>;
/** Badge that marks content written by a model. */
export const LlmLabel = (): ReactNode => (
  <span className="mg-badge mg-badge-llm">
    <Icon name="gen-ai" size="small" /> {opinionLabel}
  </span>
);

/** Banner shown on every page in demo mode, so that simulated outages are not mistaken for real ones. */
export const DemoBanner = ({ site }: { site: SiteConfig | undefined }): ReactNode =>
  site?.demo === true && (
    <div className="mg-demo-banner" role="note">
      <strong>Demo cluster.</strong> Outages are simulated. Only connections that you add reach real systems.
    </div>
  );
