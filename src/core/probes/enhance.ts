import * as z from 'zod';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import type { LlmFailure } from '../../contracts/llm/call.ts';
import type { AgentStep, Observation } from '../../contracts/llm/investigation.ts';
import {
  type Hypothesis,
  ProbeAgentAnswer,
  ProbeConclusion,
  ScreenshotText,
  ServiceRead,
} from '../../contracts/probes/agent.ts';
import type { Issue, ProbeResult, ServiceFix, ServiceResult } from '../../contracts/probes/report.ts';
import { maySendLogs } from '../knowledge/log-documents.ts';
import { callLlm, type LlmPorts } from '../llm/client.ts';
import { describeLimit, runAgent } from '../llm/investigation/loop.ts';
import { joinLastLines, joinLines, maxObservationLength } from '../llm/investigation/render.ts';
import { toObservations } from '../llm/investigation/run-calls.ts';
import type { AgentTool } from '../llm/investigation/tool.ts';
import { checkCitations, maxLlmConfidence, sanitizeReply } from '../llm/investigation/validate.ts';
import { toConfiguration } from '../llm/unknown-names.ts';
import { logsWithheld } from '../llm/without-logs.ts';
import { selectContainerResult } from './diagnose.ts';
import { buildFix, type ServiceFixContext } from './fixes.ts';
import type { ProbeContext, ProbePorts } from './run-probe.ts';
import { createProbeContext, type ProbeRequest, type ProbeRun, probeService, summarize } from './run-probes.ts';

/** The state of one investigation. */
interface Run extends ProbeRequest, ServiceFixContext {
  observations: Observation[];
  steps: AgentStep[];
  ports: LlmPorts & Partial<ProbePorts>;
  /** Absent on a server, where code that calls an LLM has no access to the services and reads only the report. */
  live: ProbeContext | undefined;
  base: ProbeRun;
  notes: string[];
  /** The value of the setting `llm.sendLogs`. */
  sendLogs: boolean;
}

type ToolResult = Omit<Observation, 'id'>;

/** The rest of the time limit is reserved for the strong model. */
const probingTimeShare = 2 / 3;
/** On AWS, a report is enhanced within one function invocation. */
const maxTimeLimitSeconds = 540;
const maxListedServices = 200;
const maxInitialLength = 2500;

/**
 * Lets the agent investigate the issues of a report, and returns a new report with its hypotheses and fixes added. The
 * cheap model collects evidence, and the strong model is called once. A failed model call becomes a note.
 */
export async function enhanceReport(ports: Run['ports'], request: ProbeRequest, base: ProbeRun): Promise<ProbeRun> {
  const { prober } = ports;
  const live =
    prober && (await createProbeContext({ ...ports, prober }, request.tenant, request.manifest.timeoutSeconds));
  const guardrails = (await ports.settings.read(request.tenant, 'guardrails')).value;
  const run: Run = {
    ...request,
    live,
    settings: (await ports.settings.read(request.tenant, 'probes')).value,
    ports,
    guardrails,
    base,
    notes: [],
    sendLogs: await maySendLogs(ports.settings, request.tenant),
    observations: [],
    steps: [],
  };
  const issues: Issue[] = [];
  for (const issue of base.report.issues) issues.push(await readScreenshot(run, issue));
  const hypotheses = issues.length === 0 ? [] : await investigate(run, issues);
  const explained = issues.map((issue) => {
    const hypothesis = hypotheses.find((candidate) => candidate.issue === issue.id);
    return hypothesis ? applyHypothesis(run, issue, hypothesis) : issue;
  });
  const enhanced = { baseReport: base.report.id, steps: run.steps, notes: [...new Set(run.notes.map(sanitizeReply))] };
  return {
    ...base,
    report: { ...base.report, id: request.id, ...summarize(base.report.services, explained), enhanced },
  };
}

function noteFailure({ notes }: Run, { message, hint }: LlmFailure): never[] {
  notes.push(`An LLM call failed: ${message}. ${hint}`);
  return [];
}

/** Images cannot be redacted, so the `ocr` task is disabled by default. */
async function readScreenshot(run: Run, issue: Issue): Promise<Issue> {
  const name = issue.attachments.find((file) => file.endsWith('.png')) ?? '';
  const image = run.base.attachments.get(name);
  if (image === undefined) return issue;
  const reply = await callLlm(run.ports, {
    tenant: run.tenant,
    incident: run.id,
    configuration: toConfiguration(run.manifest),
    task: 'ocr',
    schema: ScreenshotText,
    input: name,
    image,
  });
  if (reply.ok) return addEvidence(issue, [{ from: `text in ${name} (LLM)`, message: reply.value.text || 'none' }]);
  if (reply.failure.reason !== 'disabled') noteFailure(run, reply.failure);
  return issue;
}

async function investigate(run: Run, issues: readonly Issue[]): Promise<Hypothesis[]> {
  const { ports, tenant, id: incident, manifest } = run;
  const { agent } = (await ports.settings.read(tenant, 'llm')).value;
  const timeLimitSeconds = Math.min(agent.timeLimitSeconds, maxTimeLimitSeconds);
  const startedAt = ports.clock.now();
  const opening = issues.map(({ service, evidence, logExcerpt }): ToolResult => {
    const lines = run.sendLogs
      ? [...evidence.map(({ from, message }) => `${from}: ${message}`), ...logExcerpt.slice(-5)]
      : (findResult(run, service)?.probes ?? []).map((probe) => JSON.stringify(omitOutput(probe)));
    return {
      type: 'cluster',
      from: `probes of ${service}`,
      text: lines.join('\n').slice(0, maxInitialLength),
    };
  });
  const background = {
    time: run.base.report.at,
    services: manifest.services.slice(0, maxListedServices).map(({ name, dependsOn, runbook }) => ({
      name,
      status: findResult(run, name)?.status,
      dependsOn,
      runbook: runbook?.name,
    })),
    issues: issues.map(({ id, service, cause, fixes }) => ({
      id,
      service,
      title: cause.title,
      suggestedFix: fixes[0]?.action,
    })),
  };
  const result = await runAgent(ports, {
    tenant,
    incident,
    configuration: toConfiguration(manifest),
    conversation: 'probing',
    task: 'probing',
    message: { id: 'issues', input: background, observe: async () => opening },
    tools: createTools(run),
    answer: { schema: ProbeConclusion },
    timeLimitSeconds: timeLimitSeconds * probingTimeShare,
  });
  if (result.status === 'paused')
    throw new MendgateError('Contended', 'another attempt is investigating this report', 'Wait and retry.');
  // A disabled task stores no conversation. The strong model can still answer from the evidence so far.
  const observations = result.observations.length > 0 ? result.observations : toObservations(opening, []);
  Object.assign(run, { observations, steps: result.steps });
  if (result.failure !== undefined) run.notes.push(`An LLM call failed: ${result.failure}`);
  else if (result.status !== 'answered') run.notes.push(`The agent stopped ${describeLimit(result.status)}.`);
  const answer = await callLlm(ports, {
    tenant,
    incident,
    configuration: toConfiguration(manifest),
    task: 'hypothesis',
    schema: ProbeAgentAnswer,
    input: { ...background, observations },
    deadline: addSeconds(startedAt, timeLimitSeconds),
  });
  return answer.ok ? answer.value.hypotheses : noteFailure(run, answer.failure);
}

const findResult = ({ base }: Run, name: string): ServiceResult | undefined =>
  base.report.services.find((result) => result.name === name);

/** Leaves out what a command, a container or its health check printed. */
function omitOutput({ output: _output, container, message, ...result }: ProbeResult): object {
  if (result.type === 'command') return result;
  return container
    ? { ...result, container: { ...container, health: container.health?.status } }
    : { ...result, message };
}

const serviceTools = {
  probe: "The latest probe results of a service, including its container's state and resource usage.",
  logs: 'The container log, command output, error response and browser console errors of a service.',
  page: 'The DOM that a browser probe of the service captured.',
};

const createTools = (run: Run): AgentTool[] => [
  ...Object.entries(serviceTools).map(
    ([name, description]): AgentTool<ServiceRead> => ({
      name,
      description,
      input: ServiceRead,
      run: (input) => readService(run, { ...input, tool: name as keyof typeof serviceTools }),
    }),
  ),
  {
    name: 'containers',
    description: 'All containers on the host, including those that are not in the manifest.',
    input: z.strictObject({}),
    run: () => listContainers(run),
  },
];

async function readService(run: Run, call: ServiceRead & { tool: keyof typeof serviceTools }): Promise<ToolResult> {
  const from = `${call.tool} of ${call.service}`;
  const service = run.manifest.services.find(({ name }) => name === call.service);
  if (service === undefined) return { type: 'notice', from, text: 'The manifest has no such service.' };
  if (call.tool === 'logs' && !run.sendLogs) return { type: 'notice', from, text: logsWithheld };
  const live = run.live && (await createProbeContext(run.live.ports, run.tenant, run.manifest.timeoutSeconds));
  const fresh = call.tool === 'probe' && live ? await probeService(live, service) : undefined;
  const probes = (fresh ?? findResult(run, service.name))?.probes ?? [];
  const lines = probes.flatMap(({ output = '', dom = '', ...result }) => {
    if (call.tool === 'probe') return JSON.stringify(run.sendLogs ? result : omitOutput(result));
    if (call.tool === 'logs') return output.split('\n');
    return new TextDecoder().decode(run.base.attachments.get(dom)).split(/(?=<\w)/);
  });
  const matching = lines.filter((line) => line !== '' && line.toLowerCase().includes(call.filter?.toLowerCase() ?? ''));
  if (matching.length === 0) return { type: 'notice', from, text: 'Nothing found.' };
  return {
    type: 'cluster',
    from,
    text: call.tool === 'logs' ? joinLastLines(matching, maxObservationLength) : joinLines(matching),
  };
}

async function listContainers({ live, base }: Run): Promise<ToolResult> {
  const from = 'containers';
  // Otherwise, this host's containers have nothing to do with the services.
  if (!base.report.services.some(selectContainerResult))
    return { type: 'notice', from, text: 'No service has a container.' };
  if (live === undefined) return { type: 'notice', from, text: 'Unavailable. Use the probe tool for each service.' };
  try {
    const containers = await (await live.ports.prober.openContainers(live.settings.timeoutSeconds)).list();
    return {
      type: 'cluster',
      from,
      text: joinLines(containers.map(({ name, image, status }) => `${name} ${image} ${status}`)),
    };
  } catch (error) {
    return { type: 'notice', from, text: toMendgateError(error).message };
  }
}

function applyHypothesis(run: Run, issue: Issue, hypothesis: Hypothesis): Issue {
  const problem = checkCitations(hypothesis, run.observations);
  if (problem !== undefined) {
    run.notes.push(`The LLM's explanation for ${issue.service} was discarded: ${problem}.`);
    return issue;
  }
  const quotes = hypothesis.statements.map(({ observation, quote, text }) => ({
    from: run.observations.find(({ id }) => id === observation)?.from ?? observation,
    message: `"${quote}" (LLM: ${text})`,
  }));
  return {
    ...addEvidence(issue, quotes),
    hypothesis: sanitizeReply(hypothesis.explanation),
    fixes: addFixes(run, issue, hypothesis),
  };
}

function addFixes(run: Run, issue: Issue, hypothesis: Hypothesis): ServiceFix[] {
  const service = run.manifest.services.find(({ name }) => name === issue.service) ?? { name: issue.service };
  const result = findResult(run, issue.service);
  const target = { service, container: result && selectContainerResult(result)?.container };
  const confidence = Math.min(hypothesis.confidence, maxLlmConfidence);
  const fixes = [...issue.fixes];
  for (const { action, reasoning } of hypothesis.fixes) {
    if (fixes.some((fix) => fix.action === action && fix.service === issue.service)) continue;
    const fix = buildFix({ action, confidence, reasoning: sanitizeReply(reasoning), origin: 'llm' }, target, run);
    if (fix) fixes.push(fix);
    else run.notes.push(`The LLM's action ${action} does not apply to ${issue.service}.`);
  }
  return fixes;
}

function addEvidence(issue: Issue, lines: readonly { from: string; message: string }[]): Issue {
  const added = lines.map(({ from, message }, index) => ({
    id: `e${issue.evidence.length + index + 1}`,
    from,
    message: sanitizeReply(message),
  }));
  return { ...issue, evidence: [...issue.evidence, ...added] };
}
