// The search runs in a web worker, which browsers do not start for a page opened from a file.
// For such a page, run the worker's script in a hidden frame, and pass the messages both ways.
if (location.protocol === "file:") {
  window.Worker = class {
    constructor(url) {
      this.frame = document.createElement("iframe");
      this.frame.style.display = "none";
      document.body.append(this.frame);
      this.scope = this.frame.contentWindow;
      this.scope.postMessage = (data) => this.onmessage?.({ data: structuredClone(data) });

      const script = this.scope.document.createElement("script");
      script.src = url;
      script.onerror = (event) => this.onerror?.(event);
      this.loaded = new Promise((resolve) => (script.onload = resolve));
      this.scope.document.head.append(script);
    }

    postMessage(data) {
      const message = { data: structuredClone(data) };
      this.loaded.then(() => this.scope.onmessage(message));
    }

    terminate() {
      this.frame.remove();
    }
  };
}
