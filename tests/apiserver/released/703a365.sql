-- pg_dumpall of the PostgreSQL 15 server that belongs to 703a365.jsonl. Each database has a table `marker` with its own name as
-- the one row. All passwords are made up. Load it as `postgres` into a server that has the role platform_admin.

--
-- PostgreSQL database cluster dump
--


SET default_transaction_read_only = off;

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;

--
-- Roles
--

CREATE ROLE _midway;
ALTER ROLE _midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:b9kHTXB6bnJqv71z2esvFg==$8hnm3VpiDg0IsThePlnRHePl+JqeB8Au1Zruur1J8Qc=:1CSPcWydNup7YPFXueulB0oewrc+J8eF6aqVu6BUwp4=';
COMMENT ON ROLE _midway IS 'covenant:068deddd-85a5-451f-8eb4-db1d148dc94f';
CREATE ROLE _once;
ALTER ROLE _once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:eWGs9TkbOZirouwaKx/pqg==$uoTaQ4WhtTGQNGbebDB9rt288uiAl0NN9LJNGcsGRz4=:jBLFDazInFhePXliqdwPhjxVXUmH8W/NCgaHjS433bo=';
COMMENT ON ROLE _once IS 'covenant:f6e7c8f4-2479-49d5-99e6-ca8bd3692f57';
CREATE ROLE _released;
ALTER ROLE _released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:9d13G+YyQEH90jflK01hiA==$h0L7HHmo/CedLhB33G1Ym6a6MYOWbQHUUaCI3+9lLrI=:gXsvtbkUm5bBaTNe9F2AKomOGnume1TX+skugIAWr4s=';
COMMENT ON ROLE _released IS 'covenant:231b064e-f86e-4c34-9be9-f79bdc74717b';
CREATE ROLE _revoked;
ALTER ROLE _revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _revoked IS 'covenant:b4ddaaf7-50ad-4b14-b5f1-f14b2aaec899';
CREATE ROLE _twice;
ALTER ROLE _twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _twice IS 'covenant:dd6e0be1-484a-4492-8fd8-e4d9eeccb16d';
CREATE ROLE midway;
ALTER ROLE midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:xswTywQFP0tNw9U6/1czJw==$CH/Ls1boowYP8pUkwq1gBTcTVNBJ/12Lh8SwnaVyb+I=:XUTxViiCe1AqcbV2Ueh69GDRz8jTuJnkGuWvgLMoBwc=';
COMMENT ON ROLE midway IS 'covenant:068deddd-85a5-451f-8eb4-db1d148dc94f';
CREATE ROLE once;
ALTER ROLE once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE once IS 'covenant:f6e7c8f4-2479-49d5-99e6-ca8bd3692f57';
CREATE ROLE plain;
ALTER ROLE plain WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:GN+z0+XQ2fAoqW7GLA0euA==$2AnqNoowagwtJOWu+Gs0ObTy4yNeHby5CikkSsbLxPI=:yxoaQObr3LFcU+74HzGYMpoO1FLh28gfHttKxLiUYRQ=';
COMMENT ON ROLE plain IS 'covenant:878cf2a1-8428-40b1-b1a4-963a3f7e37b1';
CREATE ROLE reader;
ALTER ROLE reader WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:uWD4g7QVzapZ0oioDpqCsw==$C9prg1lRdYcIInverFGRMu7HaecWJroTdo/2PKauVq4=:9LWMHdPeyXnZ50d0nFscjND14MvLSh7imuhgYdHB95Y=';
COMMENT ON ROLE reader IS 'covenant:c119d0d6-d99d-455f-ae9d-7a92965d35d9';
CREATE ROLE released;
ALTER ROLE released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE released IS 'covenant:231b064e-f86e-4c34-9be9-f79bdc74717b';
CREATE ROLE revoked;
ALTER ROLE revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:3n05p2Xyu1yrC9RKDY6CIQ==$SHxr0jy9Cs6Z33cPRiUZBagevYTj0MSBBX92HYS2QE4=:ftdrlyTfSLn/aEti2V7Jb4NqQbmM6CusRC2LTuogXL0=';
COMMENT ON ROLE revoked IS 'covenant:b4ddaaf7-50ad-4b14-b5f1-f14b2aaec899';
CREATE ROLE twice;
ALTER ROLE twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:bOLaoWOKf82oqW2lVUftQg==$225E6rIVv9Drx4FAsMlf9PQ5wQRkn96mrA1UetlWVRQ=:okyq2qRlLExhLo1cB8MboB0uLckzxL2JwJBM3AVsGAk=';
COMMENT ON ROLE twice IS 'covenant:dd6e0be1-484a-4492-8fd8-e4d9eeccb16d';

--
-- User Configurations
--

--
-- User Config "_midway"
--

ALTER ROLE _midway SET role TO 'midway';

--
-- User Config "_once"
--

ALTER ROLE _once SET role TO 'once';

--
-- User Config "_released"
--

ALTER ROLE _released SET role TO 'released';

--
-- User Config "_revoked"
--

ALTER ROLE _revoked SET role TO 'revoked';

--
-- User Config "_twice"
--

ALTER ROLE _twice SET role TO 'twice';


--
-- Role memberships
--

GRANT _midway TO platform_admin WITH ADMIN OPTION;
GRANT _once TO platform_admin WITH ADMIN OPTION;
GRANT _released TO platform_admin WITH ADMIN OPTION;
GRANT _revoked TO platform_admin WITH ADMIN OPTION;
GRANT _twice TO platform_admin WITH ADMIN OPTION;
GRANT midway TO _midway;
GRANT midway TO platform_admin WITH ADMIN OPTION;
GRANT once TO _once;
GRANT once TO platform_admin WITH ADMIN OPTION;
GRANT plain TO platform_admin WITH ADMIN OPTION;
GRANT reader TO platform_admin WITH ADMIN OPTION;
GRANT released TO _released;
GRANT released TO platform_admin WITH ADMIN OPTION;
GRANT revoked TO _revoked;
GRANT revoked TO platform_admin WITH ADMIN OPTION;
GRANT twice TO _twice;
GRANT twice TO platform_admin WITH ADMIN OPTION;







--
-- Databases
--

--
-- Database "template1" dump
--

\connect template1

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "midway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: midway; Type: DATABASE; Schema: -; Owner: midway
--

CREATE DATABASE midway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE midway OWNER TO midway;

\connect midway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: midway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO midway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: midway
--

COPY public.marker (t) FROM stdin;
midway
\.


--
-- Name: DATABASE midway; Type: ACL; Schema: -; Owner: midway
--

REVOKE CONNECT,TEMPORARY ON DATABASE midway FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "once" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: once; Type: DATABASE; Schema: -; Owner: once
--

CREATE DATABASE once WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE once OWNER TO once;

\connect once

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: once
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO once;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: once
--

COPY public.marker (t) FROM stdin;
once
\.


--
-- Name: DATABASE once; Type: ACL; Schema: -; Owner: once
--

REVOKE CONNECT,TEMPORARY ON DATABASE once FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "plain" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: plain; Type: DATABASE; Schema: -; Owner: plain
--

CREATE DATABASE plain WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE plain OWNER TO plain;

\connect plain

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: plain
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO plain;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: plain
--

COPY public.marker (t) FROM stdin;
plain
\.


--
-- Name: DATABASE plain; Type: ACL; Schema: -; Owner: plain
--

REVOKE CONNECT,TEMPORARY ON DATABASE plain FROM PUBLIC;
GRANT CONNECT ON DATABASE plain TO reader;


--
-- Name: TABLE marker; Type: ACL; Schema: public; Owner: plain
--

GRANT SELECT ON TABLE public.marker TO reader;


--
-- PostgreSQL database dump complete
--


--
-- Database "postgres" dump
--

\connect postgres

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "reader" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: reader; Type: DATABASE; Schema: -; Owner: reader
--

CREATE DATABASE reader WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE reader OWNER TO reader;

\connect reader

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE reader; Type: ACL; Schema: -; Owner: reader
--

REVOKE CONNECT,TEMPORARY ON DATABASE reader FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "released" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: released; Type: DATABASE; Schema: -; Owner: released
--

CREATE DATABASE released WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE released OWNER TO released;

\connect released

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: released
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO released;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: released
--

COPY public.marker (t) FROM stdin;
released
\.


--
-- Name: DATABASE released; Type: ACL; Schema: -; Owner: released
--

REVOKE CONNECT,TEMPORARY ON DATABASE released FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "revoked" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: revoked; Type: DATABASE; Schema: -; Owner: revoked
--

CREATE DATABASE revoked WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE revoked OWNER TO revoked;

\connect revoked

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: revoked
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO revoked;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: revoked
--

COPY public.marker (t) FROM stdin;
revoked
\.


--
-- Name: DATABASE revoked; Type: ACL; Schema: -; Owner: revoked
--

REVOKE CONNECT,TEMPORARY ON DATABASE revoked FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- Database "twice" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: twice; Type: DATABASE; Schema: -; Owner: twice
--

CREATE DATABASE twice WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE twice OWNER TO twice;

\connect twice

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: twice
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO twice;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: twice
--

COPY public.marker (t) FROM stdin;
twice
\.


--
-- Name: DATABASE twice; Type: ACL; Schema: -; Owner: twice
--

REVOKE CONNECT,TEMPORARY ON DATABASE twice FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


--
-- PostgreSQL database cluster dump complete
--

