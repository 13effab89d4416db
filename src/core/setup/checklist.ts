// What a team has to connect before Mendgate can take a real incident from its alert to a verified fix.
import type { Checklist, ChecklistItem, SetupStep } from '../../contracts/api/setup.ts';
import { addPeriod, formatCount, joinSentences, normalizeLine } from '../../text/text.ts';
import { type KnownSite, setupSteps } from '../../views/setup/steps.ts';

/** What a tenant has connected. The simulated cluster and its alerts meet no requirement. */
export interface SetupFacts {
  site: KnownSite;
  clusters: string[];
  hasSimulatedCluster: boolean;
  awsRegions: string[];
  /** The enabled webhooks that a user has added, or that have opened an incident. */
  webhooks: string[];
  /** Whether the AWS deployment gets the CloudWatch alarms of its account, which need no webhook. */
  receivesAlarms: boolean;
  /** The channels that subscribe to approval requests or escalations. `error` is set while the latest delivery has failed. */
  channels: { name: string; error?: string | undefined }[];
  hasEmail: boolean;
  /** How many approvers have an email address. */
  recipients: number;
  hasModel: boolean;
  metrics: SourceMetrics[];
  /** Whether a user has said what success is for some workload or service. */
  hasSuccessCriteria: boolean;
}

/** Where an evidence source has request metrics. */
export interface SourceMetrics {
  source: string;
  /** Namespaces or services. */
  locations: string[];
  /** Why the source could not be read. */
  error?: string;
  /** Whether it can run a team's own queries for requests. */
  canRunQueries: boolean;
}

interface Requirement extends Pick<ChecklistItem, 'id' | 'title' | 'isRequired'> {
  /** Names everything that could meet the requirement, with `false` for what is not connected. */
  listConnected(facts: SetupFacts): (string | false)[];
  /** What does not work without it. */
  consequence: string;
  /** Says why what is connected does not meet the requirement. */
  explain?(facts: SetupFacts): string[];
  listSteps(facts: SetupFacts): SetupStep[];
}

const requirements: readonly Requirement[] = [
  {
    id: 'target',
    title: 'Cluster or AWS account',
    isRequired: true,
    listConnected: ({ clusters, awsRegions }) => [...clusters, ...awsRegions.map((region) => `AWS in ${region}`)],
    consequence: 'None of your own systems is connected yet.',
    explain: ({ hasSimulatedCluster }) => (hasSimulatedCluster ? ['Mendgate reads only the simulated cluster.'] : []),
    listSteps: ({ site }) => (site.mode === 'aws' ? setupSteps.aws(site) : setupSteps.cluster(site)),
  },
  {
    id: 'alert-source',
    title: 'Alert source',
    isRequired: true,
    listConnected: ({ webhooks, receivesAlarms }) => [
      ...webhooks.map((webhook) => `webhook ${webhook}`),
      receivesAlarms && 'CloudWatch alarms',
    ],
    consequence: 'Your alerts do not reach Mendgate.',
    listSteps: ({ site, clusters }) => setupSteps.alertmanager(site, clusters[0]),
  },
  {
    id: 'channel',
    title: 'Channel',
    isRequired: true,
    listConnected: ({ channels, hasEmail, recipients }) => [
      hasEmail && recipients > 0 && `email to ${formatCount(recipients, 'approver')}`,
      ...channels.map(({ name, error }) => error === undefined && name),
    ],
    consequence: 'Nobody is told when a fix waits for approval.',
    explain: ({ channels }) =>
      channels.map(({ name, error = '' }) => `The latest delivery to channel ${name} failed: ${addPeriod(error)}`),
    listSteps: ({ site, hasEmail, recipients, channels }) => [
      ...channels.map(({ name }) => ({ text: `Edit channel ${name} under Settings > Integrations, and test it.` })),
      ...(hasEmail ? [] : setupSteps.email(site)),
      ...(recipients > 0 ? [] : setupSteps.recipient(site)),
      { text: 'To use Slack, Teams or PagerDuty instead of email, choose Add channel under Settings > Integrations.' },
    ],
  },
  {
    id: 'model',
    title: 'Model',
    isRequired: false,
    listConnected: ({ hasModel }) => [hasModel && 'configured'],
    consequence: "Only Mendgate's rules investigate, and they mostly fix faulty releases.",
    listSteps: ({ site }) => setupSteps.llm(site),
  },
  {
    id: 'measure',
    title: 'Measure of success',
    isRequired: false,
    listConnected: ({ metrics, hasSuccessCriteria, clusters, awsRegions }) => [
      describeLocations(metrics),
      hasSuccessCriteria && 'your own queries or probes',
      // The metrics of an alarm verify a fix of an AWS resource, but say nothing about a cluster's workloads.
      clusters.length === 0 && awsRegions.length > 0 && 'the metrics of your alarms',
    ],
    consequence: 'After a fix, Mendgate can see that pods are healthy, but not that requests succeed again.',
    explain: ({ metrics }) =>
      metrics.map(({ source, error }) =>
        error === undefined
          ? `Source ${source} has no request metrics of your services.`
          : `Source ${source} could not be read: ${addPeriod(error)}`,
      ),
    listSteps: ({ site, clusters, metrics }) => [
      ...setupSteps.prometheus(site, clusters[0]),
      ...(metrics.some(({ canRunQueries }) => canRunQueries) ? setupSteps.requestQueries(site, clusters[0]) : []),
      { text: 'Datadog APM has request metrics too, and so does CloudWatch with the option applicationSignals.' },
    ],
  },
];

const maxLocations = 5;

/** Names a few of the places that have request metrics, or returns false if none does. */
function describeLocations(metrics: readonly SourceMetrics[]): string | false {
  const names = [...new Set(metrics.flatMap(({ locations }) => locations))].sort();
  const listed = names.slice(0, maxLocations).map((name) => normalizeLine(name, 63));
  const more = names.length > listed.length ? ` and ${names.length - listed.length} more` : '';
  return names.length > 0 && `request metrics (${listed.join(', ')}${more})`;
}

/** Says of each requirement what meets it, or how to meet it in the way that this server is deployed. */
export function buildChecklist(facts: SetupFacts): Checklist {
  const items = requirements.map(({ listConnected, consequence, explain, listSteps, ...item }): ChecklistItem => {
    const connected = listConnected(facts).filter(Boolean);
    if (connected.length > 0) return { ...item, isDone: true, message: connected.join(', '), steps: [] };
    const message = joinSentences(...new Set(explain?.(facts)), consequence);
    return { ...item, isDone: false, message, steps: listSteps(facts) };
  });
  const [testWebhook] = facts.webhooks;
  const isTestable = items.every(({ isDone, isRequired }) => isDone || !isRequired);
  return { items, ...(isTestable && testWebhook !== undefined && { testWebhook }) };
}
