// The integrations that belong to the server's configuration or the AWS deployment, which no form can change.
import { getIdentityName } from '../../src/contracts/deployment/clusters.ts';
import { LlmTier } from '../../src/contracts/llm/call.ts';
import { setupSteps } from '../../src/views/setup/steps.ts';
import { api } from '../api/client.ts';
import { canApprove, isOwner } from '../app/session.ts';
import { RouterLink } from '../components/router-link.tsx';
import type { Integration, Status } from './integration.ts';

export const clusterIntegration: Integration = {
  title: 'Clusters',
  noun: 'cluster',
  description: 'The Kubernetes clusters that Mendgate investigates and fixes.',
  isEssential: true,
  load: async ({ me, site }) => ({
    items: (await api.call('list-clusters')).items.map(({ id, identities, namespaces, projects }) => ({
      name: id,
      details: [
        identities && (identities.includes('executor') ? 'Runs approved plans' : 'Read-only'),
        namespaces ? `Namespaces ${namespaces.join(', ')}` : 'All namespaces that RBAC allows',
        projects.length > 0 && `Projects ${projects.join(', ')}`,
      ],
    })),
    add: setupSteps.cluster(site),
    test: canApprove(me) && testCluster,
  }),
};

async function testCluster(cluster: string) {
  const { checks } = await api.call('test-cluster', { params: { cluster }, body: {} });
  return checks.map(({ identity, ok, message }) => ({ ok, message: `${getIdentityName(identity)}: ${message}` }));
}

export const awsIntegration: Integration = {
  title: 'AWS account',
  noun: 'AWS account',
  description: 'The resources behind your CloudWatch alarms. A test locates a sample of the alarms.',
  isVisible: isOwner,
  async load({ site }) {
    const regions = (await api.call('list-clusters')).awsHistories?.map((id) => id.replace('aws:', '')) ?? [];
    const targets = regions.map((region) => `Region ${region}`);
    return {
      items:
        regions.length > 0 ? [{ name: 'AWS', details: [`Records changes in ${regions.join(', ')}`], targets }] : [],
      add: setupSteps.aws(site),
      async test() {
        const { items } = await api.call('check-alert-coverage', { body: {} });
        const missed = items.filter(({ resource }) => resource === undefined);
        if (missed.length === 0) return [{ ok: true, message: `Alarms read and located: ${items.length}` }];
        return missed.map(({ origin, name, missing }) => ({
          ok: false,
          message: `${name ?? origin}: ${missing.join(' ')}`,
        }));
      },
    };
  },
};

export const llmIntegration: Integration = {
  title: 'LLM',
  noun: 'LLM',
  description: (
    <>
      Investigates what no rule explains. A test counts toward the budget.{' '}
      <RouterLink href="/settings/llm" variant="primary" fontSize="inherit">
        Budget and usage
      </RouterLink>
    </>
  ),
  async load({ me, site }) {
    const add = setupSteps.llm(site);
    if (!site.llm) return { items: [], add };
    const status = describeLastCall((await api.call('api-health')).dependencies.llm);
    // On AWS, the functions that serve the API may not call a model, so the last call stands in for a test.
    if (site.mode === 'aws') return { items: [{ name: 'Models', details: ['Set by the deployment'], status }], add };
    const { items } = await api.call('list-llm-models');
    return {
      items: items.map(({ tier, model, provider }) => ({ name: tier, details: [model, provider], status })),
      add,
      test:
        isOwner(me) && (async (tier) => [await api.call('test-llm-model', { body: { tier: LlmTier.parse(tier) } })]),
    };
  },
};

function describeLastCall(result: string): Status {
  if (result === 'unknown') return ['pending', 'Not called yet'];
  return result === 'ok' ? ['success', 'The last call succeeded'] : ['error', `The last call failed: ${result}`];
}

/** The API does not know whether an AWS deployment sends email. */
const sesStatus: Status = ['pending', "Checked by the deployment's self-test"];

export const emailIntegration: Integration = {
  title: 'Email',
  noun: 'email',
  description: 'Sends approval requests to approvers.',
  isVisible: isOwner,
  async load({ site }) {
    const add = setupSteps.email(site);
    if (site.signIn.kind === 'oidc')
      return {
        items: [{ name: 'Amazon SES', details: ['On if the deployment names a sender'], status: sesStatus }],
        add,
      };
    async function test() {
      // The cached user can predate a change of the address.
      const { email } = await api.call('get-me');
      if (!email) return [{ ok: false, message: 'Add your own email address under Settings > Users first.' }];
      await api.call('request-sign-in-email', { body: { email } });
      return [{ ok: true, message: `Requested a sign-in link for ${email}. If none arrives, read the server's log.` }];
    }
    return { items: site.signIn.email ? [{ name: 'SMTP', details: ['Also sends sign-in links'] }] : [], add, test };
  },
};

export const ssoIntegration: Integration = {
  title: 'Single sign-on',
  noun: 'single sign-on',
  description: 'Lets users sign in with your OpenID Connect provider.',
  isVisible: isOwner,
  async load({ site }) {
    const { signIn } = site;
    const add = setupSteps.sso(site);
    if (signIn.kind === 'oidc')
      return { items: [{ name: 'OIDC', details: [signIn.issuer], status: ['success', 'You signed in with it'] }], add };
    async function test() {
      const { url } = await api.call('start-sso');
      return [{ ok: true, message: `Users are sent to ${new URL(url).host} to sign in.` }];
    }
    return { items: signIn.sso ? [{ name: 'OIDC', details: ['Set by the server'] }] : [], add, test };
  },
};
