import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * Slow suites start first, so that workers finish at about the same time. Vitest sorts by cached durations, but a fresh
 * checkout has no cache.
 */
const slowSuites: readonly RegExp[] = [
  /\/simulation\//,
  /\/crash\//,
  /\/cli\/(end-to-end|commands\/start|program)\./,
  /\/repository\/(build|prepare)\./,
  /\/port-contracts\/(decision|email)/,
  /\/test\/incidents\//,
  /\/lib\/(stack|iam\/permissions)\./,
  /\/demo\/(readiness|remediation)\./,
  /\/(healthy\/(stacks|dependencies)|approval-links|entry-points|dispatch|eks\/connections|event-stream)\./,
];
const getPriority = ({ moduleId }: TestSpecification): number => {
  const index = slowSuites.findIndex((pattern) => pattern.test(moduleId));
  return index < 0 ? slowSuites.length : index;
};

export class SlowFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return sorted.toSorted((a, b) => getPriority(a) - getPriority(b));
  }
}
