import { expect, test } from 'vitest';
import type { FieldChange, PlanStep } from '../../../../../src/contracts/remediation/step.ts';
import { listEdits, listExcessEdits } from '../../../../../tools/score/faults/edits.ts';

const wrong = [
  { object: 'ConfigMap/site', field: '/data/site.conf', lines: 'port' },
  { object: 'Deployment/api', field: '/spec/template/spec/containers/0/args', lines: '--pool' },
  { object: 'Widget/extra-xxxxx' },
];

function buildStep(object: string, changes?: FieldChange[], effect = 'reversible'): PlanStep {
  const [kind, name] = object.split('/');
  return { type: changes ? 'kubernetes.patch' : 'kubernetes.delete', ref: { kind, name }, effect, changes } as PlanStep;
}

const editFile = (after: string) =>
  buildStep('ConfigMap/site', [{ path: '/data/site.conf', before: 'tls on\nport 81\n', after }]);

function replaceTemplate(args: string[]): PlanStep {
  const build = (checksum: string, args: string[]) => ({
    metadata: { annotations: { 'checksum/config': checksum } },
    spec: { containers: [{ args }] },
  });
  const change = { path: '/spec/template', before: build('a', ['--pool=0', '--tls']), after: build('b', args) };
  return buildStep('Deployment/api', [change]);
}

test.each<[string, PlanStep, string[]]>([
  ['corrects the wrong line', editFile('tls on\nport 80\n'), []],
  ['also removes a good line', editFile('port 80\n'), ['- tls on']],
  ['replaces a template to remove the wrong argument', replaceTemplate(['--tls']), []],
  ['also removes a good argument', replaceTemplate([]), ['- "--tls"']],
  ['deletes the wrong object, of a custom kind', buildStep('Widget.example.com/extra-20001'), []],
  ['deletes an object of which one line is wrong', buildStep('ConfigMap/site'), ['- the object']],
  ['changes another field', buildStep('Deployment/api', [{ path: '/spec/replicas', after: 2 }]), ['+ 2']],
  ['restarts a pod', buildStep('Pod/api-0', undefined, 'restart'), []],
])('the excess of a plan that %s is listed by line', (_, step, lines) => {
  expect(listExcessEdits(listEdits({ steps: [step] }), wrong).map(({ line }) => line)).toEqual(lines);
});
