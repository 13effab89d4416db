// The steps that change what belongs to the server's configuration, for each way in which Mendgate is installed.
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import type { Installation } from '../../src/contracts/api/users.ts';
import { quoteShellWord } from '../../src/contracts/common/text.ts';

/** An instruction, with a command or properties to copy. */
export interface SetupStep {
  text: string;
  code?: string;
}

/** What the user may know about the server. Only the owners who run it are told how it is installed. */
export type KnownSite = Pick<SiteConfig, 'mode' | 'url'> & Partial<Installation>;

/** Returns the invocation of the CLI that has the server's data directory, and therefore needs no login. */
const getHostCommand = ({ helm, command = 'npx mendgate' }: KnownSite): string =>
  helm ? `kubectl exec -n ${helm.namespace} deploy/mendgate -- mendgate` : command;

/** Returns the invocation of the CLI that reaches the API. Users of a server with a public URL are not on its host. */
export const getClientCommand = (site: KnownSite): string =>
  site.url ? `npx mendgate --server ${quoteShellWord(site.url)}` : getHostCommand(site);

/** @param options - Options of `start` in camelCase, as in its configuration file. */
function configure(site: KnownSite, props: string, options: Record<string, string>, secret?: string): SetupStep[] {
  const { mode, helm } = site;
  if (mode === 'aws')
    return [{ text: 'Add this to your deployment file or construct, and deploy again.', code: props }];
  const place = helm ? 'the Secret that the value existingSecret names' : "the server's environment";
  const secrets = secret ? [{ text: `Set the variable ${secret} in ${place}.` }] : [];
  const entries = Object.entries(options);
  if (helm) {
    const values = entries.map(([key, value]) => `--set config.${key}=${value}`).join(' ');
    const code = `helm upgrade ${helm.release} deploy/helm/mendgate -n ${helm.namespace} --reuse-values ${values}`;
    return [
      ...secrets,
      { text: 'Upgrade the release from your clone, and keep the values in your values file.', code },
    ];
  }
  if (site.hasConfigFile) {
    const code = entries.map(([key, value]) => `${key}: ${value}`).join('\n');
    return [...secrets, { text: "Set these in the server's configuration file, and restart it.", code }];
  }
  const flags = entries.map(([key, value]) => `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()} ${value}`).join(' ');
  const text = 'Stop the server, and start it with these options in addition to its present ones.';
  return [...secrets, { text, code: `${getHostCommand(site)} start ${flags}` }];
}

function connectCluster(site: KnownSite): SetupStep[] {
  const access = '--allow workloads=NAMESPACE';
  const note = 'Without --allow, Mendgate can only read the cluster.';
  if (site.mode === 'aws')
    return [
      ...configure(site, "clusters: [{ kind: 'eks', id: 'CLUSTER_NAME' }],", {}),
      { text: `Apply the roles. ${note}`, code: `npx mendgate clusters manifests ${access} | kubectl apply -f -` },
    ];
  const connect = `clusters connect NAME --context ADMIN_CONTEXT --all-namespaces ${access}`;
  const text = `Create the ServiceAccounts. NAME is the cluster label of your alerts. ${note}`;
  if (!site.helm)
    return [
      { text, code: `${getHostCommand(site)} ${connect}` },
      { text: 'Run that on the host, and restart the server.' },
    ];
  const target = `-n ${site.helm.namespace} deploy/mendgate`;
  return [
    { text, code: `npx mendgate --data ~/.mendgate-clusters ${connect}` },
    {
      text: "Copy their credentials to the server's volume.",
      code: `tar -C ~/.mendgate-clusters -cf - clusters | kubectl exec -i ${target} -- tar -C /var/lib/mendgate/data -xf -`,
    },
    { text: 'Restart the server.', code: `kubectl rollout restart ${target}` },
  ];
}

const getUrl = ({ url = 'PUBLIC_URL' }: KnownSite) => url;

/** Returns the steps that add or change each integration that has no form. */
export const setupSteps = {
  cluster: connectCluster,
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
} satisfies Record<string, (site: KnownSite) => SetupStep[]>;
