import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../src/core/diagnosis/result.ts';
import { type Background, collectInitialObservations } from '../../../src/core/llm/investigation/context.ts';
import { type Ownership, resolveReadScope } from '../../../src/core/llm/investigation/reads/scope.ts';
import { createReadTools, type ToolContext } from '../../../src/core/llm/investigation/tools.ts';
import { suggestFixes, toFindingRecord } from '../../../src/core/planning/suggestions.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import { loadCommandInspector } from '../../../src/core/policy/command-guard/inspector.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';

const { guardrails, guard, diagnosis: settings } = loadConfig(undefined);

interface ReadsOptions extends Partial<Pick<ToolContext, 'sendLogs' | 'now' | 'clock' | 'sources' | 'recordToolCall'>> {
  cluster: Cluster;
  at: string;
  /** The default is shop/web. */
  incident?: { namespace?: string; workload?: string };
  ownership?: Ownership;
}

/** Diagnoses a cluster, following every namespace, and opens the agent's read tools on the result. */
export async function openReads({ cluster, at, incident, ownership, ...options }: ReadsOptions) {
  const { namespace, workload } = incident ?? { namespace: 'shop', workload: 'web' };
  const scope = namespace === undefined ? {} : { namespace };
  const mayFollow = () => true;
  const clusterState = await collectClusterState({ cluster, source: 'test', at, scope, settings, mayFollow });
  const result = suggestFixes(diagnose(clusterState, scope), clusterState, guardrails);
  const [diagnosis, records] = [toDiagnosis(result), result.findings.map(toFindingRecord)];
  const readScope = resolveReadScope({ namespace, workload }, clusterState, ownership);
  const subject = {
    scope: readScope,
    clusterState,
    diagnosis,
    records,
    guardrails,
    inspector: await loadCommandInspector(guard),
  };
  const context: ToolContext = { subject, cluster, settings, sendLogs: true, ...options };
  const tools = createReadTools(context);
  return {
    context,
    tools,
    /** Returns the text of a tool's result. */
    async run(name: string, input: object = {}): Promise<string> {
      const tool = tools.find((item) => item.name === name);
      if (tool === undefined) throw new Error(`there is no tool ${name}`);
      return (await tool.run(tool.input.parse(input))).text;
    },
    async getOverview(background: Background = {}): Promise<Record<string, string>> {
      const results = await collectInitialObservations(context, background);
      return Object.fromEntries(results.map(({ from, text }) => [from, text]));
    },
  };
}
