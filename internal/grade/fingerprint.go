package grade

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"unicode/utf8"
)

// fingerprint returns a hash of the submission's files, the job, and more. If none of them
// changes, neither does the result. A special file is an error, and so is a submission
// that is larger than its disk.
func fingerprint(job *Job, more ...any) (string, error) {
	most := int64(job.Limits.Disk)
	root, err := os.OpenRoot(job.Submission)
	if err != nil {
		return "", err
	}
	defer func() { _ = root.Close() }()
	hash := sha256.New()
	setting := *job
	setting.Submission, setting.Work = "", "" // both may move
	if err := json.NewEncoder(hash).Encode([]any{setting, more}); err != nil {
		return "", err
	}
	err = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := filepath.Join(filepath.Base(job.Submission), path); !utf8.ValidString(name) { // a judge could not copy it
			return fmt.Errorf("the name %q is not UTF-8: rename it", name)
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		fmt.Fprintf(hash, "%q %v %d\n", path, info.Mode(), info.Size())
		switch {
		case info.Mode()&fs.ModeSymlink != 0:
			to, err := root.Readlink(path)
			fmt.Fprintf(hash, "%q\n", to)
			return err
		case info.IsDir():
			return nil
		case !info.Mode().IsRegular():
			return fmt.Errorf("the submission has a special file, such as a pipe: %s", path)
		}
		if most -= info.Size(); most < 0 {
			return fmt.Errorf("the submission is larger than its disk; allow more in course.toml")
		}
		file, err := root.Open(path)
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
		_, err = io.Copy(hash, file)
		return err
	})
	return hex.EncodeToString(hash.Sum(nil)), err
}

// hashFile returns a hash of a file's content.
func hashFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	hash := sha256.New()
	_, err = io.Copy(hash, file)
	return hex.EncodeToString(hash.Sum(nil)), err
}
