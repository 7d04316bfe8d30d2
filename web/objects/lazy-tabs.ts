// These load as one part. Each further part would split the first load into more files, which compress worse.
export { EditObject } from '../editor/edit-object.tsx';
export { History } from './history.tsx';
