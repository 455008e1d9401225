// The build packs these files as text.

declare module '*.bpmn' {
  const text: string;
  export default text;
}

declare module '*.dmn' {
  const text: string;
  export default text;
}
