// The steps that connect something to Mendgate, for each way in which it is deployed.

import type { SetupStep } from '../../contracts/api/setup.ts';
import type { SiteConfig } from '../../contracts/api/system.ts';
import type { Installation } from '../../contracts/api/users.ts';
import { quoteShellWord } from '../../text/text.ts';

/** What the user may know about the server. Only the owners who run it are told how it is installed. */
export type KnownSite = Pick<SiteConfig, 'mode' | 'url'> & Partial<Installation>;
type HelmRelease = NonNullable<Installation['helm']>;

/** Returns the invocation of the CLI that has the server's data directory, and therefore needs no login. */
const getHostCommand = ({ helm, command = 'npx mendgate' }: KnownSite): string =>
  helm ? `kubectl exec -n ${helm.namespace} deploy/mendgate -- mendgate` : command;

/** Returns the invocation of the CLI that reaches the API. Users of a server with a public URL are not on its host. */
export const getClientCommand = (site: KnownSite): string =>
  site.url ? `npx mendgate --server ${quoteShellWord(site.url)}` : getHostCommand(site);

/** Returns the invocation of the CLI for an owner who sets the server up. */
const getOwnerCommand = (site: KnownSite): string => (site.command ? getHostCommand(site) : getClientCommand(site));

const deployAgain = (code: string): SetupStep => ({
  text: 'Add this to your deployment file or construct, and deploy again.',
  code,
});

function upgradeRelease({ release, namespace }: HelmRelease, values: string[], secret?: string): SetupStep[] {
  return [
    ...(secret ? [{ text: `Add the key ${secret} to the Secret that the value existingSecret names.` }] : []),
    { text: 'Add this to your values file.', code: values.join('\n') },
    {
      text: 'Upgrade the release.',
      code: `helm upgrade ${release} deploy/helm/mendgate -n ${namespace} -f values.yaml --wait`,
    },
  ];
}

/** @param options - Options of `start` in camelCase, as in its configuration file. */
function configure(site: KnownSite, props: string, options: Record<string, string>, secret?: string): SetupStep[] {
  if (site.mode === 'aws') return [deployAgain(props)];
  const entries = Object.entries(options);
  const lines = entries.map(([key, value]) => `${key}: ${value}`);
  if (site.helm) return upgradeRelease(site.helm, ['config:', ...lines.map((line) => `  ${line}`)], secret);
  const secrets = secret ? [{ text: `Set the variable ${secret} in the server's environment.` }] : [];
  if (site.hasConfigFile)
    return [
      ...secrets,
      { text: "Set these in the server's configuration file, and restart it.", code: lines.join('\n') },
    ];
  const flags = entries.map(([key, value]) => `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()} ${value}`).join(' ');
  const text = 'Stop the server, and start it with these options in addition to its present ones.';
  return [...secrets, { text, code: `${getHostCommand(site)} start ${flags}` }];
}

function connectCluster(site: KnownSite): SetupStep[] {
  const access = '--allow workloads=NAMESPACE';
  const note = 'Without --allow, Mendgate can only read the cluster.';
  if (site.mode === 'aws')
    return [
      deployAgain("clusters: [{ kind: 'eks', id: 'CLUSTER_NAME' }],"),
      { text: `Apply the roles. ${note}`, code: `npx mendgate clusters manifests ${access} | kubectl apply -f -` },
    ];
  const connect = `clusters connect NAME --context ADMIN_CONTEXT --all-namespaces ${access}`;
  const naming = `NAME is the cluster label of your alerts. ${note}`;
  if (!site.helm)
    return [
      {
        text: `Run this on the server's host, and restart the server. ${naming}`,
        code: `${getHostCommand(site)} ${connect}`,
      },
    ];
  const target = `-n ${site.helm.namespace} deploy/mendgate`;
  return [
    { text: `Create the ServiceAccounts. ${naming}`, code: `npx mendgate --data ~/.mendgate-clusters ${connect}` },
    {
      text: "Copy their credentials to the server's volume.",
      code: `tar -C ~/.mendgate-clusters -cf - clusters | kubectl exec -i ${target} -- tar -C /var/lib/mendgate/data -xf -`,
    },
    { text: 'Restart the server.', code: `kubectl rollout restart ${target}` },
  ];
}

function connectAlertmanager(site: KnownSite, cluster = 'CLUSTER_NAME'): SetupStep[] {
  if (!site.helm)
    return [
      {
        text: "Create a webhook, and enter the URL and secret that it prints in Alertmanager's configuration.",
        code: `${getOwnerCommand(site)} webhooks add alerts --source alertmanager --cluster ${quoteShellWord(cluster)}`,
      },
    ];
  const values = ['webhooks:', '  alerts: { source: alertmanager, secretEnv: ALERTMANAGER_TOKEN }'];
  return [
    ...upgradeRelease(site.helm, values, 'ALERTMANAGER_TOKEN'),
    {
      text: 'Have Alertmanager send to this URL, with the same key as its bearer token.',
      code: `http://mendgate.${site.helm.namespace}.svc:4650/webhooks/alertmanager/alerts`,
    },
  ];
}

function connectPrometheus(site: KnownSite, cluster = 'CLUSTER_NAME'): SetupStep[] {
  if (site.helm)
    return upgradeRelease(site.helm, ['cluster:', '  evidence: [{ type: prometheus, url: PROMETHEUS_URL }]']);
  const source = `metrics --type prometheus --option url=PROMETHEUS_URL --cluster ${quoteShellWord(cluster)}`;
  return [
    {
      text: 'Connect the Prometheus that has the request metrics of your services.',
      code: `${getOwnerCommand(site)} integrations set evidence-source ${source}`,
    },
  ];
}

function addRecipient(site: KnownSite): SetupStep[] {
  if (site.helm) return upgradeRelease(site.helm, ['users:', '  USER_ID: { role: approver, email: ADDRESS }']);
  const code = `${getOwnerCommand(site)} access users add USER_ID --role approver --email ADDRESS`;
  return [{ text: 'Add an approver who has an email address.', code }];
}

/** The address at which a server without a public URL listens is of no use in an email. */
const getUrl = ({ url }: KnownSite): string => (url?.startsWith('https:') ? url : 'PUBLIC_URL');

/** Returns the steps that add each kind of integration. Some take the name of the cluster that they are for. */
export const setupSteps = {
  cluster: connectCluster,
  alertmanager: connectAlertmanager,
  prometheus: connectPrometheus,
  requestQueries: (site, cluster = 'CLUSTER_NAME') => [
    {
      text: 'If your services count requests in other metrics of Prometheus, save queries for them instead.',
      code: `${getOwnerCommand(site)} services requests WORKLOAD --cluster ${quoteShellWord(cluster)} -n NAMESPACE --total-query QUERY --error-query QUERY --save`,
    },
  ],
  recipient: addRecipient,
  aws: (site) => [
    ...(site.mode === 'aws'
      ? []
      : [
          {
            text: "Give this IAM policy to the server's AWS identity.",
            code: `${getHostCommand(site)} integrations aws policy`,
          },
        ]),
    ...configure(site, "awsRegions: ['REGION'],", { awsRegion: 'REGION' }),
  ],
  llm: (site) => [
    { text: 'PROVIDER is anthropic, openai or bedrock. Bedrock needs no API key.' },
    ...configure(
      site,
      "llm: 'PROVIDER', llmModel: 'MODEL',",
      { llmProvider: 'PROVIDER', llmModel: 'MODEL' },
      'LLM_API_KEY',
    ),
    ...(site.mode === 'aws'
      ? [{ text: 'Store the API key in the Secrets Manager secret STACK_NAME/llm-api-key.' }]
      : []),
  ],
  email: (site) =>
    configure(
      site,
      "emailFrom: 'SENDER_ADDRESS',",
      { url: getUrl(site), smtp: 'smtp://USER@HOST:587', emailFrom: 'SENDER_ADDRESS' },
      'MENDGATE_SMTP_PASSWORD',
    ),
  sso: (site) => [
    { text: 'Register an application with this redirect URI at your provider.', code: `${getUrl(site)}/sign-in` },
    ...configure(
      site,
      "issuer: 'ISSUER_URL', audience: 'CLIENT_ID',",
      { url: getUrl(site), oidcIssuer: 'ISSUER_URL', oidcClientId: 'CLIENT_ID' },
      'MENDGATE_OIDC_CLIENT_SECRET',
    ),
  ],
} satisfies Record<string, (site: KnownSite, cluster?: string) => SetupStep[]>;
