import { styleText } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { printJson, printLine, wrap } from '../../../../src/cli/output/terminal.ts';

function captureStdout(write: () => void): string {
  const chunks: string[] = [];
  const spy = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => chunks.push(String(chunk)) > 0);
  onTestFinished(() => spy.mockRestore());
  write();
  return chunks.join('');
}
const [esc, csi, bel] = [0x1b, 0x9b, 0x07].map((code) => String.fromCharCode(code));

test('strips control characters except allowed colors, tabs and line feeds', () => {
  for (const style of ['bold', 'red', 'green', 'yellow', 'cyan', 'gray', 'reset'] as const) {
    const styled = styleText(style, 'x\ty\nz', { validateStream: false });
    expect(styled).toContain(esc);
    expect(captureStdout(() => printLine(styled))).toBe(`${styled}\n`);
  }
  expect(captureStdout(() => printLine(`a${esc}[2J${esc}[8m${csi}2K${bel}\u202e\rb`))).toBe('a[2J[8m2Kb\n');
});

test('escapes control characters in JSON without losing data', () => {
  const value = { message: `a${esc}[2J${csi}2K${bel}\u202e\r\n\tb\u007f` };
  const text = captureStdout(() => printJson(value));
  expect(JSON.parse(text)).toEqual(value);
  expect([...text].filter((character) => /[^\P{Cc}\n]|\u202e/u.test(character))).toEqual([]);
});

test('wraps text around a long command, so that it can be copied', () => {
  const command = '`kubectl -n shop set resources deployment/cart --limits=memory=128Mi`.';
  expect(wrap(`Change \`a\` yourself with ${command} Or grant access.`, 20)).toEqual([
    'Change `a` yourself',
    'with',
    command,
    'Or grant access.',
  ]);
});
