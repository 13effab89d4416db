// The CLI reads files and responses with the same limits as the server.
export { fetchWithSizeLimit } from '../../adapters/shared/http.ts';
export { maxConfigBytes, readTextFile } from '../../adapters/shared/limited-file.ts';
