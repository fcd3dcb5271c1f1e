// PostgreSQL's text form of arrays, such as {1,NULL,"a \"b\""} or {{1,2},{3,4}}.

/** Parses an array, and converts each non-NULL element with `element`. */
export function readArray(text: string, element: (text: string) => unknown): unknown[] {
  // An array whose first index is not 1 begins with its bounds: [0:1]={7,8}.
  let at = text.startsWith('[') ? text.indexOf('=') + 1 : 0;

  function readItem(): unknown {
    if (text[at] === '{') return readList();
    if (text[at] !== '"') {
      const start = at;
      while (at < text.length && text[at] !== ',' && text[at] !== '}') ++at;
      const word = text.slice(start, at);
      return word === 'NULL' ? null : element(word);
    }
    let item = '';
    for (++at; at < text.length && text[at] !== '"'; ++at) {
      if (text[at] === '\\') ++at;
      item += text[at] ?? '';
    }
    ++at;
    return element(item);
  }

  function readList(): unknown[] {
    const items: unknown[] = [];
    for (++at; at < text.length && text[at] !== '}';) {
      items.push(readItem());
      if (text[at] === ',') ++at;
    }
    ++at;
    return items;
  }

  return readList();
}
