// The CLI reaches the core only through this module's folder.
export { parseRunbook } from '../../core/planning/runbooks/parse.ts';
