import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';

/** The mocked result of one task invocation. */
const TaskResult = z.union([
  z.strictObject({ return: z.json() }),
  z.strictObject({ throw: z.string(), cause: z.string() }),
  /** The function is invoked, but its task token is never returned. */
  z.strictObject({ silent: z.literal(true) }),
]);
/** The outcome of running a state machine. */
const ExecutionResult = z.union([
  z.strictObject({ status: z.literal('succeeded'), output: z.json() }),
  z.strictObject({ status: z.literal('failed'), error: z.string(), cause: z.string().optional() }),
  /** The definition is rejected as invalid. */
  z.strictObject({ status: z.literal('refused') }),
]);
export type ExecutionResult = z.infer<typeof ExecutionResult>;
export type TaskResult = z.infer<typeof TaskResult>;

/** A conformance test case for the States Language interpreter. */
const Case = z.strictObject({
  name: z.string(),
  /** The first entry is the start state. */
  states: z.record(z.string(), z.looseObject({ Type: z.string() })),
  input: z.json(),
  /** Results of successive invocations, keyed by state name (which is also the function name). */
  tasks: z.record(z.string(), z.array(TaskResult)).default({}),
  /** The result from the reference interpreter. */
  answer: ExecutionResult.optional(),
  /** The expected result and its justification, where src/asl intentionally differs. */
  ours: z.strictObject({ answer: ExecutionResult, reason: z.string() }).optional(),
});
export type Case = z.infer<typeof Case>;
/** Schema of a case file. */
const Cases = z.strictObject({ cases: z.array(Case) });

const casesFolder = join(import.meta.dirname, '../../test/fixtures/asl-oracle');

/** Loads all case files in name order. */
export const loadCaseFiles = (): { group: string; path: string; cases: Case[] }[] =>
  readdirSync(casesFolder)
    .filter((name) => name.endsWith('.json'))
    .toSorted()
    .map((name) => {
      const path = join(casesFolder, name);
      return {
        group: name.replace('.json', ''),
        path,
        cases: Cases.parse(JSON.parse(readFileSync(path, 'utf8'))).cases,
      };
    });
