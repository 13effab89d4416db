// A Task state, its step and the step's file share one name, so an execution history leads directly to the code.
import { expect, test } from 'vitest';
import { workflowSteps } from '../../../src/core/steps/registry.ts';
import { listFiles, readText } from '../../support/source-files.ts';

interface Definition {
  States: Record<string, { Type: string; Parameters?: { FunctionName?: string } }>;
}

const tasks = listFiles('statemachines/*.asl.json')
  .flatMap((path) => Object.entries((JSON.parse(readText(path)) as Definition).States))
  .filter(([, state]) => state.Type === 'Task');

test('the Task states are exactly the workflow steps', () => {
  expect(new Set(tasks.map(([name]) => name))).toEqual(new Set(workflowSteps.map(({ name }) => name)));
});

test.each(tasks)('state "%s" matches its placeholder, file and step ID', async (name, state) => {
  const id = name.toLowerCase().replaceAll(' ', '-');
  const placeholder = id.replace(/(?:^|-)(\w)/g, (_, initial: string) => initial.toUpperCase());
  expect(state.Parameters?.FunctionName).toBe(`\${${placeholder}}`);
  expect(Object.values(await import(`../../../src/core/steps/${id}.ts`))).toContainEqual(
    expect.objectContaining({ id, name }),
  );
});
