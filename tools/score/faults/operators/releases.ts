import { type Application, type Program, readSource } from '../applications/application.ts';
import { getReleaseImage, registryHost } from '../applications/images.ts';
import type { Change } from '../change.ts';
import { getId, listFields } from '../manifests.ts';
import type { Random } from '../random.ts';
import type { Operator } from './operator.ts';
import { editLine } from './values.ts';

/** Returns the change that releases a program with another source. */
export function buildRelease({ manifests }: Application, program: Program, source: string, summary: string): Change {
  const image = getReleaseImage(program, source);
  for (const manifest of manifests)
    for (const { path, value } of listFields(manifest))
      if (value === `${registryHost}/${program.image}`)
        return {
          object: getId(manifest),
          path: [...path],
          value: `${registryHost}/${image}`,
          build: { image, file: program.file, source },
          summary: `new image: ${summary}`,
        };
  throw new Error(`No manifest has the image ${program.image}.`);
}

/** The same code in each language, by file extension. */
type Code = Record<'py' | 'cjs' | 'sh', string>;

/** Releases a program that runs some code first. */
export function releaseWithPrologue(application: Application, program: Program, code: Code, summary: string): Change {
  const prologue = code[program.file.split('.').at(-1) as keyof Code];
  return buildRelease(application, program, `${prologue}\n${readSource(program.file)}`, summary);
}

/** Lists the programs that keep running. */
export const listServerPrograms = (application: Application): Program[] =>
  application.programs.filter((program) => !releaseUnchanged(application, program).object.startsWith('CronJob/'));

/** Releases a long-running program that also runs a statement every second. */
function releaseWithTimer(application: Application, random: Random, statement: Code, summary: string): Change {
  const timer = {
    py:
      `import threading, time\ncache = []\ndef refresh():\n    while not time.sleep(1):\n        ${statement.py}\n` +
      'threading.Thread(target=refresh, daemon=True).start()',
    cjs: `const cache = [];\nsetInterval(() => ${statement.cjs}, 1000);`,
    sh: `while sleep 1; do ${statement.sh}; done &`,
  };
  return releaseWithPrologue(application, random.pick(listServerPrograms(application)), timer, summary);
}

/** Releases a program with one line edited. */
export const releaseBug: Operator = ({ application, random }) => {
  const program = random.pick(application.programs);
  const { text, summary } = editLine(readSource(program.file), random);
  return buildRelease(application, program, text, summary);
};

/** Releases a program whose memory grows without limit. */
export const releaseLeak: Operator = ({ application, random }) => {
  const megabytes = random.pick([2, 3, 4]);
  const statement = {
    py: `cache.append(b"x" * ${megabytes}_000_000)`,
    sh: `cache=$cache$(printf %${megabytes}000000s)`,
    cjs: `cache.push(Buffer.alloc(${megabytes}_000_000, 1))`,
  };
  return releaseWithTimer(application, random, statement, `leaks ${megabytes} MB per second`);
};

/** Releases a program that works, but logs an error every second. */
export function releaseNoisyLogs(application: Application, random: Random): Change {
  const message = random.pick([
    'ERROR could not export traces: connect ECONNREFUSED 127.0.0.1:4317',
    'ERROR login failed for user guest: invalid password',
    'WARN request to the feature flag service timed out, using defaults',
    'ERROR client closed the connection: broken pipe',
  ]);
  const statement = { sh: `echo '${message}'`, py: `print("${message}")`, cjs: `console.error('${message}')` };
  return releaseWithTimer(application, random, statement, `logs "${message}"`);
}

/** Releases a program with a new comment. */
export function releaseUnchanged(application: Application, program: Program): Change {
  const comment = program.file.endsWith('.cjs') ? '//' : '#';
  return buildRelease(application, program, `${readSource(program.file)}${comment} Reviewed.\n`, 'a new comment');
}
