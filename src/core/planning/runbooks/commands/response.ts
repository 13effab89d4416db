import type { Json } from '../../../../contracts/common/json.ts';
import type { ConnectorResponse } from '../../../../contracts/connectors/request.ts';
import type { RunbookStep } from '../../../../contracts/runbooks/definition.ts';
import { shortenOutput } from '../../../../text/excerpt.ts';
import { normalizeLine, sanitizeText } from '../../../../text/text.ts';
import { parseUntrustedJson } from '../../../platform/common/parse-json.ts';
import { redactJson, redactText } from '../../../platform/common/redaction.ts';
import { attempt, createResolver, createRunbookError, isTrue, type Resolver, type Variables } from '../template.ts';

/** A command is stopped once it has produced this much output. */
export const maxOutputBytes = 256 * 1024;
const maxLogLength = 16_000;
const maxOutputsLength = 8000;

/** What a response means for its step. Everything in it is redacted. */
export interface Assessment {
  /** `unreadable` means that an expression could not be evaluated. */
  is: 'passed' | 'failed' | 'unreadable';
  message: string;
  log: string;
  outputs: Record<string, Json>;
}

/** Checks a response's status and the command's `expect` condition, then evaluates its outputs. */
export function assessResponse(
  { expect, outputs = {}, successCodes }: Pick<RunbookStep, 'expect' | 'outputs' | 'successCodes'>,
  response: ConnectorResponse,
  variables: Variables,
): Assessment {
  const { result, text, summary, code, isSuccess } = describeResponse(response);
  const base = { log: formatLog(text), outputs: {} };
  if (!(code === undefined || (successCodes?.includes(code) ?? isSuccess))) {
    const lastLine = normalizeLine(base.log.trimEnd().split('\n').at(-1) ?? '', 300);
    return { ...base, is: 'failed', message: lastLine === '' ? summary : `${summary}: ${lastLine}` };
  }
  // Redacted first, because an expression could separate a secret from what identifies it.
  const resolve = createResolver({ ...variables, result: redactJson(result) });
  const assessment = attempt<Assessment>(() =>
    expect === undefined || isTrue(expect, resolve)
      ? { ...base, is: 'passed', message: summary, outputs: evaluateOutputs(outputs, resolve) }
      : { ...base, is: 'failed', message: `${summary}, but expected ${normalizeLine(expect, 300)}` },
  );
  return 'value' in assessment
    ? assessment.value
    : { ...base, is: 'unreadable', message: `${summary}, but ${assessment.error}` };
}

function evaluateOutputs(expressions: Record<string, string>, resolve: Resolver): Record<string, Json> {
  const outputs = Object.fromEntries(Object.entries(expressions).map(([name, source]) => [name, resolve(source)]));
  const { length } = JSON.stringify(outputs);
  if (length > maxOutputsLength)
    throw createRunbookError(`the outputs are too long: found ${length} characters, max ${maxOutputsLength}`);
  return outputs;
}

function describeResponse(response: ConnectorResponse): {
  result: object;
  text: string;
  summary: string;
  code?: number;
  isSuccess?: boolean;
} {
  switch (response.type) {
    case 'shell': {
      const { exitCode: code } = response;
      const [stdout, stderr] = [sanitizeText(response.stdout), sanitizeText(response.stderr)];
      const result = { exitCode: code, stdout, stderr, json: parseJson(stdout) };
      const text = [stdout.trimEnd(), stderr.trimEnd()].filter(Boolean).join('\n');
      return { result, text, summary: `exit code ${code}`, code, isSuccess: code === 0 };
    }
    case 'http': {
      const { status: code, body } = response;
      const json = parseJson(body);
      const text = json === null ? body : JSON.stringify(redactJson(json));
      return {
        result: { ...response, json },
        text,
        summary: `HTTP ${code}`,
        code,
        isSuccess: code >= 200 && code < 300,
      };
    }
    case 'sql': {
      const lines = redactJson(response.rows).map((row) => JSON.stringify(row));
      return {
        result: response,
        text: lines.join('\n'),
        summary: `${response.rowCount} ${response.rowCount === 1 ? 'row' : 'rows'}`,
      };
    }
    case 'aws':
      return {
        result: response,
        text: JSON.stringify(redactJson(response.json), null, 2),
        summary: 'the call succeeded',
      };
  }
}

function parseJson(text: string): Json {
  const limits = { bytes: maxOutputBytes, depth: 24, nodes: 50_000 };
  const parsed = attempt(() => parseUntrustedJson(new TextEncoder().encode(text), limits));
  return 'value' in parsed ? (parsed.value as Json) : null;
}

/** Redacts output and shortens it. Redaction comes first, because a cut could hide what marks a secret. */
const formatLog = (output: string): string => shortenOutput(redactText(sanitizeText(output)), maxLogLength);

/** Each update redacts all output so far. These bound that work and the number of writes. */
const liveBudget = 2_000_000;
const minUpdateCost = 5000;

/** Publishes output while a command runs: whole lines only, so that no half of a secret is shown. */
export function createLiveLog(publish: (log: string) => Promise<void>): {
  append(text: string): void;
  close(): Promise<string>;
} {
  let output = '';
  let published = 0;
  let budget = liveBudget;
  let updates = Promise.resolve();
  const getLines = () => output.slice(0, output.lastIndexOf('\n') + 1);
  async function update(): Promise<void> {
    const lines = getLines();
    if (lines.length === published || budget <= 0) return;
    published = lines.length;
    budget -= Math.max(minUpdateCost, lines.length);
    // The result has the same output, so a failed update loses nothing.
    await publish(formatLog(lines)).catch(() => undefined);
  }
  return {
    append(text) {
      if (output.length >= maxOutputBytes) return;
      output += text;
      if (budget > 0 && text.includes('\n')) updates = updates.then(update);
    },
    async close() {
      budget = 0;
      await updates;
      return formatLog(getLines());
    },
  };
}
