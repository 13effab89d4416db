import { expect, test } from 'vitest';
import { captureProcessState, findLeaks } from '../support/vitest/leak-detection.ts';

const leaks: Record<string, { introduce: () => () => void; message: RegExp }> = {
  'an added variable': {
    introduce: () => {
      process.env.MENDGATE_LEFT = 'here';
      return () => delete process.env.MENDGATE_LEFT;
    },
    message: /^the environment variable MENDGATE_LEFT changed$/,
  },
  'a deleted variable': {
    introduce: () => {
      const { PATH } = process.env;
      delete process.env.PATH;
      return () => {
        process.env.PATH = PATH;
      };
    },
    message: /^the environment variable PATH changed$/,
  },
  'a global': {
    introduce: () => {
      Object.defineProperty(globalThis, 'leftOver', { value: 1, configurable: true });
      return () => Reflect.deleteProperty(globalThis, 'leftOver');
    },
    message: /^the global leftOver was added$/,
  },
  'a listener': {
    introduce: () => {
      const listener = () => {};
      process.on('SIGUSR2', listener);
      return () => process.off('SIGUSR2', listener);
    },
    message: /^a SIGUSR2 listener was not removed$/,
  },
  'a changed umask': {
    introduce: () => {
      const before = process.umask(0o077);
      return () => process.umask(before);
    },
    message: /^the umask is 77$/,
  },
  'a changed working directory': {
    introduce: () => {
      const before = process.cwd();
      process.chdir('..');
      return () => process.chdir(before);
    },
    message: /^the working directory is /,
  },
};

test.for(Object.entries(leaks))('detects %s', ([, { introduce, message }]) => {
  const before = captureProcessState();
  const undo = introduce();
  const detected = findLeaks(before, captureProcessState());
  undo();
  expect(detected).toEqual([expect.stringMatching(message)]);
  expect(findLeaks(before, captureProcessState())).toEqual([]);
});
