#include "ctl/certs_command.h"

#include <algorithm>

#include "ctl/certs/store.h"
#include "ctl/render_certs.h"

namespace assent::ctl {
namespace {

using certs::Role;

constexpr Role kIssued[] = {Role::kNode, Role::kAgent, Role::kClient};

const char* Meaning(Role role) {
  switch (role) {
    case Role::kNode:
      return "Certificate of a coordinator node (assentd)";
    case Role::kAgent:
      return "Certificate of a participant agent (assent-agent); NAME is its agent_id";
    case Role::kClient:
      return "Certificate of a service, a monitor or a person";
    case Role::kAuthority:
      break;
  }
  return "";
}

void DescribeIssue(OptionSet& all, Role role, CertsArguments& arguments) {
  OptionSet& issue = all.AddCommand(std::string(certs::RoleName(role)), Meaning(role));
  issue.AddArgument("dir", &arguments.directory, "Directory of the authority").Path();
  issue.AddArgument("name", &arguments.name, "Whom it names; its files are NAME.pem and NAME.key");
  if (role != Role::kClient) {
    issue.Add("host", &arguments.hosts,
              role == Role::kNode ? "Names and addresses that it is dialled by; give all of them"
                                  : "The same; without any: localhost, 127.0.0.1 and ::1");
  }
  issue.Add("days", &arguments.days, "How long it is valid").Between(1, 36'500);
  issue.Add("force", &arguments.force,
            "Renew: replace the certificate of this name and role by one with a new key");
}

int DoInit(const CertsArguments& arguments, WallTime now, const Io& io) {
  auto files = certs::InitAuthority(arguments.directory, now);
  if (!files.ok()) return io.Fail(files.status());
  io.out << (io.json ? IssuedJson(*files)
                     : IssuedText("authority", *files) +
                           "Keep ca.key here, and a backup in a safe place: who has it can make "
                           "certificates. ca.pem goes to every machine.\n");
  return kExitOk;
}

int DoIssue(Role role, const CertsArguments& arguments, WallTime now, const Io& io) {
  auto files = certs::Issue(arguments.directory,
                            {.role = role,
                             .name = arguments.name,
                             .hosts = arguments.hosts,
                             .days = certs::Days(static_cast<int>(arguments.days))},
                            arguments.force, now);
  if (!files.ok()) return io.Fail(files.status());
  io.out << (io.json ? IssuedJson(*files) : IssuedText(std::string(certs::RoleName(role)), *files));
  return kExitOk;
}

int DoShow(const CertsArguments& arguments, WallTime now, const Io& io) {
  auto shown = certs::Show(arguments.path);
  if (!shown.ok()) return io.Fail(shown.status());
  io.out << (io.json ? CertificatesJson(*shown, now) : CertificatesText(*shown, now));
  bool all_good = true;
  for (const certs::Shown& file : *shown) {
    for (const certs::Facts& facts : file.certificates) {
      all_good = all_good && certs::AgeOf(facts.validity, now) == certs::Age::kValid;
    }
  }
  return all_good ? kExitOk : kExitNeedsOperator;
}

}  // namespace

void DescribeCerts(OptionSet& program, CertsArguments& arguments) {
  OptionSet& all = program.AddCommand("certs", "Makes and shows certificates for TLS");
  all.AddCommand("init", "Make an authority: the root that everybody trusts")
      .AddArgument("dir", &arguments.directory, "Directory for its files, made if missing")
      .Path();
  for (Role role : kIssued) DescribeIssue(all, role, arguments);
  all.AddCommand("show", "What certificates say, and how long they are valid")
      .AddArgument("path", &arguments.path, "A PEM file, or a directory of them")
      .Path();
}

int RunCerts(std::string_view command, const CertsArguments& arguments, WallTime now,
             const Io& io) {
  if (command == "certs init") return DoInit(arguments, now, io);
  if (command == "certs show") return DoShow(arguments, now, io);
  for (Role role : kIssued) {
    if (command.ends_with(certs::RoleName(role))) return DoIssue(role, arguments, now, io);
  }
  return kExitUsage;  // DescribeCerts knows no others.
}

}  // namespace assent::ctl
