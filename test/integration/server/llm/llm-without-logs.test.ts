import { expect, test } from 'vitest';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { answerWith, hideCause, scriptAgent } from '../../../support/llm/agent-script.ts';
import { addDocument, ask, startServerWithLlm } from '../../../support/server/reasoning.ts';
import { findEndedIncident, findPendingApproval } from '../../../support/server/test-server.ts';

const [log, termination, uploaded] = ['FATAL error: quokka ledger is torn', 'wombat exited', 'numbat cart restarted'];

const addTerminationMessage = <T>(value: T): T =>
  value && JSON.parse(JSON.stringify(value).replace(/"exitCode":\d+/g, `$&,"message":"${termination}"`));

function addOutput(cluster: Cluster): Cluster {
  const failing = hideCause(cluster, log);
  return {
    ...failing,
    list: async (...args) => addTerminationMessage(await failing.list(...args)),
    get: async (...args) => addTerminationMessage(await failing.get(...args)),
  };
}

/** Runs an incident with an agent that looks for logs, and returns everything that the models were sent. */
async function recordModelInput(sendLogs: boolean): Promise<string> {
  const embedded: string[] = [];
  const calls = [
    { tool: 'logs', namespace: null, name: 'cart-1', container: 'app', previous: true, filter: null },
    { tool: 'objects', kind: 'Pod', namespace: null, name: null, filter: null },
    { tool: 'knowledge', query: 'cart restarted' },
  ];
  const { server, requests } = await startServerWithLlm(
    {
      finding: scriptAgent(
        [
          calls,
          ({ observations }) => {
            const name = /pod\/shop\/(cart-[\w-]+) \w+, not ready/.exec(JSON.stringify(observations))?.[1];
            return { tool: 'objects', kind: 'Pod', namespace: null, name, filter: 'exitCode' };
          },
        ],
        () => answerWith(),
      ),
    },
    {
      config: (defaults) => ({ ...defaults, llm: { ...defaults.llm, sendLogs } }),
      wrapPorts: (ports) => ({
        ...ports,
        clusters: { open: async (...args) => addOutput(await ports.clusters.open(...args)) },
        embedder: {
          model: 'remote',
          async embed(texts) {
            embedded.push(...texts);
            return texts.map(() => Float32Array.of(1, 0));
          },
        },
      }),
    },
  );
  await addDocument(server, { path: 'cart.log', title: 'Cart', type: 'log', text: uploaded });
  await server.deliver(server.alertPayload());
  await server.until('the investigation', async () => (await findPendingApproval(server)) ?? findEndedIncident(server));
  expect(await ask(server, 'Why was cart restarted?')).toMatchObject({ status: 'answered' });
  return JSON.stringify([requests, embedded]);
}

test.each([true, false])('sends logs and termination messages to models if sendLogs is true: %s', async (sendLogs) => {
  const input = await recordModelInput(sendLogs);
  const words = ['quokka', 'wombat', 'numbat'];
  expect(words.filter((word) => input.includes(word))).toEqual(sendLogs ? words : []);
  expect(input).toContain('Back-off restarting');
});
