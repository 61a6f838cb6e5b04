// Runs tests/Calls/journey.txt on a lab, and records what the client and the managers send and get. It needs root.
//   node tests/tools/record-calls.js SWARM FILE
// FILE gets one line of JSON for each command, and is compressed with gzip.
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const http = require("node:http");
const net = require("node:net");
const os = require("node:os");
const path = require("node:path");
const zlib = require("node:zlib");

const [swarm, output] = process.argv.slice(2).map((name) => path.resolve(name));
const tests = path.dirname(__dirname);
const lab = `calls${process.pid}`;
const work = fs.mkdtempSync(path.join(os.tmpdir(), "swarmnet-calls-"));
const runFolder = (node) => path.join(process.env.SWARMNET_LABS ?? "/var/lib/swarmnet-labs", lab, node, "run");
const functions = `
  swarm() { "${swarm}" "$@"; }
  lab() { swarm lab "$1" --name ${lab} "\${@:2}"; }
  power_on() { rm "${runFolder("$1")}/swarm.node" && lab start "$1"; }
  on() { lab exec "$1" -- env -u SWARM_HOST "\${@:2}"; }
  api() { curl -s -m 3 --unix-socket ../api.sock -X "$1" -H 'Content-Type: application/json' \${3:+-d "$3"} "http://localhost$2"; }`;
let exchanges = [];

function run(command) {
  const env = { ...process.env, SWARM_HOST: `unix://${work}/api.sock`, ROOTFS: `${work}/rootfs.tar`, HOME: work, TZ: "UTC" };
  const child = spawn("bash", ["-c", `${functions}\n${command}`], { cwd: `${work}/shop`, env, timeout: 180_000, stdio: ["ignore", "pipe", "pipe"] });
  const result = { Out: "", Error: "" };
  child.stdout.on("data", (text) => (result.Out += text));
  child.stderr.on("data", (text) => (result.Error += text));
  return new Promise((resolve) => child.on("exit", (ExitCode) => setTimeout(resolve, 50, { ...result, ExitCode })));
}

// Only JSON is kept of a body.
function keep(message, exchange, member) {
  if (/json|event-stream/.test(message.headers["content-type"])) {
    exchange[member] = "";
    message.on("data", (bytes) => (exchange[member] += bytes));
  }
}

function proxy(socket, target, BetweenNodes) {
  const note = (request) => {
    const exchange = { Method: request.method, Path: request.url.replace(/^\/v1\.\d+/, ""), BetweenNodes };
    exchanges.push(exchange);
    return exchange;
  };
  const server = http.createServer((request, response) => {
    const exchange = note(request);
    const agent = new http.Agent({ keepAlive: true });
    const onward = http.request({ socketPath: target, method: request.method, path: request.url, headers: request.headers, agent });
    keep(request, exchange, "Body");
    request.pipe(onward).on("error", () => response.destroy());
    response.on("close", () => agent.destroy());
    onward.on("response", (answer) => {
      exchange.Status = answer.statusCode;
      keep(answer, exchange, "Answer");
      response.writeHead(answer.statusCode, answer.headers).flushHeaders();
      answer.on("error", () => response.destroy()).pipe(response);
    });
  });
  server.on("upgrade", (request, client, head) => {
    note(request).Status = 101;
    const daemon = net.connect({ path: target, allowHalfOpen: true });
    const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    daemon.write(`${request.method} ${request.url} HTTP/1.1\r\n${headers.join("")}\r\n`);
    daemon.write(head);
    client.on("error", () => daemon.destroy()).pipe(daemon).on("error", () => client.destroy()).pipe(client);
  });
  server.listen(socket).unref();
}

async function record() {
  fs.cpSync(`${tests}/Calls/project`, `${work}/shop`, { recursive: true });
  const lines = [];
  try {
    const up = await run(`"${tests}/../scripts/busybox-rootfs.sh" "$ROOTFS" && lab up --nodes 3`);
    if (up.ExitCode !== 0) {
      throw new Error(up.Error);
    }

    proxy(`${work}/api.sock`, `${runFolder("node1")}/swarm.sock`, false);
    for (const node of ["node1", "node2", "node3"]) {
      const tunnel = `${runFolder(node)}/swarm.node`;
      fs.renameSync(tunnel, `${tunnel}.own`);
      proxy(tunnel, `${tunnel}.own`, true);
    }

    for (const Command of fs.readFileSync(`${tests}/Calls/journey.txt`, "utf8").split("\n").filter((line) => /^[^#]/.test(line))) {
      exchanges = [];
      const result = await run(Command.replace(/^- /, ""));
      console.log(`${result.ExitCode} ${Command}\n${result.Error}`.trim());
      lines.push({ Command, At: new Date(), ...result, Exchanges: exchanges });
    }
  } finally {
    await run("lab down");
    fs.rmSync(work, { recursive: true });
  }

  const text = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
  fs.writeFileSync(output, zlib.gzipSync(text.replaceAll(work, "/tmp/work")));
}

record().then(() => process.exit());
