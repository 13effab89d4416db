// A parser process with tasks that misbehave.
import { serveParserTasks } from '../../../src/adapters/parser/serve.ts';
import { tasks } from './parser-tasks.ts';

await serveParserTasks(Object.values(tasks));
