// Rewrites the applications' own programs, so that they log long stack traces or very little.
import type { Application } from '../applications/application.ts';
import type { Logging } from '../case.ts';
import type { Change } from '../change.ts';
import { getField } from '../manifests.ts';
import { setTo } from '../operators/fields.ts';

/** The names of the frames. None of them may match the evidence of a disruption. */
const names = JSON.stringify([
  ['corekit', 'tracing', 'tenancy', 'pipeline', 'injector'],
  ['middleware', 'interceptor', 'context', 'dispatcher', 'session', 'filters', 'proxy'],
  ['invoke', 'proceed', 'handle', 'dispatch', 'run', 'apply', 'execute', 'intercept', 'process', 'call', 'forward'],
]);

/** Each logged exception is raised through a framework's functions, and wrapped twice. The real cause comes first. */
const tracePython = (frames: number): string => `import linecache, logging, traceback
class ServiceError(Exception): pass
class DispatchError(Exception): pass
def throw(error):
    raise error
def build_stack(level):
    call_next = throw
    for index in range(level, ${frames}, 3):
        package, module, name = (words[index % len(words)] for words in ${names})
        path, body = f"/packages/{package}/{module}.py", "    return call_next(context)\\n"
        linecache.cache[path] = (0, None, [body] * 400, path)
        scope = {"call_next": call_next}
        exec(compile("\\n" * (20 + index) + f"def {name}(context):\\n{body}", path, "exec"), scope)
        call_next = scope[name]
    return call_next
stacks = [build_stack(level) for level in range(3)]
def format_failure(self, info):
    errors = [info[1], ServiceError("The operation could not be completed"), DispatchError("The handler failed")]
    for stack, error, cause in zip(stacks, errors, [info[1].__cause__, *errors]):
        if cause:
            error.__cause__ = cause
        try:
            stack(error)
        except Exception:
            pass
    return "".join(traceback.format_exception(errors[-1])).rstrip()
logging.Formatter.formatException = format_failure
`;

/** Defines `formatFailure`, which wraps an error twice. The real cause comes last. */
const traceNode = (frames: number): string => `Error.stackTraceLimit = Infinity;
function buildStack(level, message) {
  let next = () => new Error(message);
  for (let index = level; index < ${frames}; index += 2) {
    const [library, file, name] = ${names}.map((words) => words[index % words.length]);
    const location = { filename: '/node_modules/' + library + '/lib/' + file + '.js', lineOffset: 20 + index };
    next = require('node:vm').runInThisContext('(next) => function ' + name + '() { return next(); }', location)(next);
  }
  return next;
}
const stacks = ['The handler failed', 'The operation could not be completed'].map((text, level) => buildStack(level, text));
const formatFailure = (cause) =>
  [...stacks.map((wrap) => wrap().stack), require('node:util').inspect(cause)].join('\\nCaused by: ');
`;

/** Only errors are logged. Those that differ only in words with digits count as the same. */
const quietPython = (seconds: number): string => `import logging, re, time
logged_at = {}
def is_due(self, record):
    key = re.sub(r"\\S*\\d\\S*", "", f"{record.getMessage()} {record.exc_info and record.exc_info[1]}")
    if record.levelno < logging.ERROR or time.time() - logged_at.get(key, 0) < ${seconds}:
        return False
    logged_at[key] = time.time()
    return True
logging.Handler.filter = is_due
`;

/** Defines `isDue`, with the same rule. */
const quietNode = (seconds: number): string => `const loggedAt = new Map();
function isDue(level, message) {
  const key = message.replace(/\\S*\\d\\S*/g, '');
  if (level !== 'error' || Date.now() - (loggedAt.get(key) ?? 0) < ${seconds * 1000}) return false;
  loggedAt.set(key, Date.now());
  return true;
}
`;

function replaceText(source: string, text: string | RegExp, replacement: string): string {
  const result = source.replace(text, replacement);
  if (result === source) throw new Error(`The application no longer has ${text}. Update variations/logging.ts.`);
  return result;
}

/** The amount is the number of frames in a trace, or the seconds until the same error is logged again. */
type Rewrite = (source: string, amount: number) => string;

const rewrites: Record<Logging['style'], Record<string, Rewrite>> = {
  'stack-traces': {
    'shop/api.py': (source, frames) => tracePython(frames) + source,
    'media/worker.py': (source, frames) => tracePython(frames) + source,
    // This logger writes JSON, so the whole trace is one line.
    'media/gateway.cjs': (source, frames) =>
      traceNode(frames) + replaceText(source, '500: ${error.message}', '500: ${formatFailure(error)}'),
    'travel/rates.cjs': (source, frames) =>
      traceNode(frames) + replaceText(source, 'console.error(error)', 'console.error(formatFailure(error))'),
  },
  quiet: {
    'shop/api.py': (source, seconds) => quietPython(seconds) + source,
    'media/worker.py': (source, seconds) => quietPython(seconds) + source,
    'media/gateway.cjs': (source, seconds) =>
      quietNode(seconds) + replaceText(source, 'msg) => console.log', 'msg) => isDue(level, msg) && console.log'),
  },
};

/** The styles that a case can draw. No trial lasts a day, so the last one logs each error once. */
export const loggingStyles: readonly Logging[] = [
  ...[100, 180, 270].map((frames) => ({ style: 'stack-traces' as const, frames })),
  ...[60, 86_400].map((repeatSeconds) => ({ style: 'quiet' as const, repeatSeconds })),
];

/** Whether the application has a program that can log in this style. */
export const canLog = ({ programs }: Application, style: Logging['style']): boolean =>
  programs.some(({ file }) => file in rewrites[style]);

/** Returns the source of a program that logs in this style, or the same source if the program has no such style. */
export function applyLogging(logging: Logging, file: string, source: string): string {
  const amount = logging.style === 'quiet' ? logging.repeatSeconds : logging.frames;
  return rewrites[logging.style][file]?.(source, amount) ?? source;
}

/** Lists the changes that turn off the access log and the upstream errors of the application's nginx. */
export function listProxySilencers({ manifests }: Application): Change[] {
  const path = ['data', 'default.conf'];
  return manifests.flatMap((manifest) => {
    const site = getField(manifest, path);
    if (typeof site !== 'string') return [];
    return setTo(manifest, path, replaceText(site, /^server \{$/m, '$&\n  access_log off;\n  error_log stderr crit;'));
  });
}
