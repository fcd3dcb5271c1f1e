# The layers of clients/go (docs/internals/clients.md). Each may import only those after it.
# The integrations, such as assentsql and assenthttp, are first and may import all.
api:
  files: ["**/clients/go/assent/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/transaction
    - assent.example/assent.git/clients/go/internal/branch
    - assent.example/assent.git/clients/go/internal/drivers
    - assent.example/assent.git/clients/go/internal/transport
    - assent.example/assent.git/clients/go/internal/values
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
transaction:
  files: ["**/clients/go/internal/transaction/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/transaction
    - assent.example/assent.git/clients/go/internal/branch
    - assent.example/assent.git/clients/go/internal/drivers
    - assent.example/assent.git/clients/go/internal/transport
    - assent.example/assent.git/clients/go/internal/values
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
branch:
  files: ["**/clients/go/internal/branch/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/branch
    - assent.example/assent.git/clients/go/internal/drivers
    - assent.example/assent.git/clients/go/internal/transport
    - assent.example/assent.git/clients/go/internal/values
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
drivers:
  files: ["**/clients/go/internal/drivers/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/drivers
    - assent.example/assent.git/clients/go/internal/transport
    - assent.example/assent.git/clients/go/internal/values
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
transport:
  files: ["**/clients/go/internal/transport/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/transport
    - assent.example/assent.git/clients/go/internal/values
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
values:
  files: ["**/clients/go/internal/values/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/values
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
generated:
  files: ["**/clients/go/{assentv1,internal/generated}/**", "!$test"]
  listMode: Strict
  allow:
    - $gostd
    - google.golang.org/
    - assent.example/assent.git/clients/go/internal/generated
    - assent.example/assent.git/clients/go/assentv1
