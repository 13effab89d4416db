import { DefaultReporter, type TestModule } from 'vitest/node';

/** Vitest's default report, with its progress and summary, but without a line for each file that passed. */
export default class ShortReporter extends DefaultReporter {
  private readonly skipReasons = new Set<string>();

  override printTestModule(module: TestModule): void {
    if (module.state() === 'failed') super.printTestModule(module);
    for (const test of module.children.allTests()) {
      const result = test.result();
      if (result.state !== 'skipped' || result.note === undefined || this.skipReasons.has(result.note)) continue;
      this.skipReasons.add(result.note);
      this.log(`Some tests are skipped: ${result.note}`);
    }
  }
}
